/** Types every command and much other text into every view, with the console's real effects. */

import { describe, expect, it } from 'vitest';
import { createSeededRandom } from '../../../src/base/random.ts';
import { COMMAND_REGISTRY, findCommand } from '../../../src/commands/registry.ts';
import { PANES } from '../../../src/console/panes/all.ts';
import type { Effect } from '../../../src/console/state/messages.ts';
import { COMMAND_WORDS } from '../../../src/shell/command-words.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { promptOf, screenText } from '../../support/console-state.ts';
import { searchSize } from '../../support/search-size.ts';
import { ORDINARY_TEXT } from './ordinary-text.ts';

const VIEWS = PANES.views.filter(({ id }) => id !== 'shell');

const COMMANDS = [
  ...[...new Set([...COMMAND_WORDS, 'quit', 'exit'])]
    .filter((name) => !name.startsWith('-'))
    .map((name) => {
      const example = findCommand(name, COMMAND_REGISTRY)?.examples.find((each) =>
        each.includes(' '),
      );
      return `${name} ${example?.replace(/^\S+ /, '').slice(0, 6) ?? 'a red'}`;
    }),
  'PUT color red',
  'Heal 1',
];

/** Each of their letters is a shortcut in some view, and so is the Enter after them. */
const SHORTCUT_SEQUENCES: readonly string[] = ['Hmm', 'of', 'ptu x 1', 'up', 'us'];

/** Lets notices expire, and data load. */
async function settle(session: ConsoleSession): Promise<void> {
  session.take({ type: 'clock', now: session.state.now + 10_000, wall: session.state.wall });
  await new Promise((resolve) => setImmediate(resolve));
}

/** A view with keys and a fault. Its cursor is not at the beginning, so that a move would show. */
async function open(view: string, hasKeys = true): Promise<ConsoleSession> {
  const session = new ConsoleSession({ view });
  for (const key of hasKeys ? 'abcd' : '') session.store.put({ key, value: 'red' });
  await session.type([':isolate n5', 'enter'], null);
  session.followCluster();
  await session.type(['down', 'down'], null);
  await settle(session);
  expect(session.state.status.faults).toHaveLength(1);
  session.effects.length = 0;
  return session;
}

const isHarm = (effect: Effect): boolean =>
  effect.type === 'run-line'
    ? /^traffic /.test(effect.line)
    : ['act', 'quit', 'open-gate'].includes(effect.type);

describe.each(['in one chunk', 'unevenly'])('text that arrives %s', (pace) => {
  const createGaps = (seed: number): (() => number) | null => {
    const random = createSeededRandom(seed);
    return pace === 'unevenly' ? () => 40 + 560 * random.next() : null;
  };
  /**
   * A quick run takes a part of the lines, and the largest for Cluster and Keys, which have the
   * most shortcuts.
   */
  const sample = (lines: readonly string[], view: string): readonly string[] => {
    const step = searchSize(1, view === 'overview' || view === 'keys' ? 4 : 27);
    return lines.filter((_, i) => (i + VIEWS.findIndex(({ id }) => id === view)) % step === 0);
  };

  it.each(VIEWS)(
    'reaches the prompt in $title if it is a command, and changes nothing else',
    async ({ id }) => {
      const session = await open(id);
      const gaps = createGaps(1);
      const { now, wall, transcript, theme } = session.state;
      const before = session.text;
      for (const line of sample(COMMANDS, id)) {
        await session.type([line], gaps);
        expect([promptOf(session.state), session.effects.splice(0).filter(isHarm)], line).toEqual([
          line,
          [],
        ]);
        expect(session.state, line).toMatchObject({ transcript, theme, moment: null });
        await session.type(['escape'], null);
        await settle(session);
        expect(screenText({ ...session.state, now, wall }), line).toBe(before);
      }
    },
  );

  it.each(VIEWS)(
    'writes no key in $title, and does no other harm unless it spells shortcuts',
    async ({ id }) => {
      const gaps = createGaps(2);
      const harmful = [] as string[];
      expect(ORDINARY_TEXT.length).toBeGreaterThanOrEqual(500);
      for (const line of sample(ORDINARY_TEXT, id)) {
        // In an empty store, `t` starts the traffic without a question.
        const session = await open(id, id === 'keys' || line.length % 2 === 1);
        const stored = new Map(session.store.rows);
        await session.type([...line, 'enter'], gaps);
        expect(new Map(session.store.rows), line).toEqual(stored);
        if (session.effects.some(isHarm) || session.cluster.acted.length > 1) harmful.push(line);
        if (session.state.traffic.isRunning) {
          await session.type(['escape', ':traffic off', 'enter'], null);
        }
      }

      expect(harmful.filter((line) => !SHORTCUT_SEQUENCES.includes(line))).toEqual([]);
    },
  );
});
