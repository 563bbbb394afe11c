/**
 * Plays the keys that the footer offers in both modes. The mode that requires the colon never
 * guesses, so it is the oracle.
 */

import { expect, it } from 'vitest';
import { createSeededRandom, type RandomSource } from '../../../src/base/random.ts';
import { isMoveKey } from '../../../src/console/actions/list.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFooter } from '../../../src/console/frame/footer.ts';
import { routeKey } from '../../../src/console/frame/route-key.ts';
import { PANES } from '../../../src/console/panes/all.ts';
import { buildFaultMenu } from '../../../src/console/panes/fault-menu/items.ts';
import { selectedNodes } from '../../../src/console/state/filter.ts';
import { isInField, overlayOf } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import { COMMAND_WORDS } from '../../../src/shell/command-words.ts';
import { keys, promptOf } from '../../support/console-state.ts';
import { ShortcutPlayer, setUpVirtualTime } from './shortcut-player.ts';

const SEQUENCES = 1_000;
/** The views with the most shortcuts come more often. */
const VIEWS = [
  ...PANES.views.map(({ id }) => id).filter((id) => id !== 'shell'),
  'overview',
  'overview',
  'keys',
  'keys',
  'keys',
  'faults',
];
const FAULTS = ['isolate n5', 'link n3 n4 --drop 10%'];
const ANSWER_MS = [0, 10, 40, 150, 400];
const SETTLE_MS = 6_000;

setUpVirtualTime();

const pick = <T>(random: RandomSource, items: readonly T[]): T =>
  items[random.integer(0, items.length)] as T;

function listOfferedKeys(state: State): readonly string[] {
  if (isInField(state)) return ['enter', 'escape', state.view === 'keys' ? 'v' : '1'];
  const labels = renderFooter(state, state.size.columns, UTF8_GLYPHS).flatMap(({ text, style }) =>
    style === 'key' ? text.trim().split(' ') : [],
  );

  const names = labels.flatMap((label) => {
    if (label === 'letter') {
      return buildFaultMenu(state, selectedNodes(state), undefined).map(({ key }) => key);
    }
    return (
      { arrows: 'down', Esc: 'escape' }[label] ?? (label.length === 1 ? label : label.toLowerCase())
    );
  });

  const answers =
    state.overlay !== null && overlayOf(state)?.isQuestion?.(state.overlay) ? ['y', 'y', 'n'] : [];

  // The moves work even where the footer has no room for them.
  const others =
    state.overlay === null
      ? ['j', 'k'].filter((text) => isMoveKey(state, { type: 'text', text }))
      : ['escape'];

  const all = [...new Set([...names, ...others]), ...answers].filter(
    (name) => keys(name).length === 1,
  );

  // Only letters can be taken for text, so they come more often, except for those that leave or
  // pause the console.
  return all.flatMap((name) => (/^(?![dpq])[a-z]$/i.test(name) ? [name, name, name, name] : name));
}

const listSlips = (state: State): readonly string[] =>
  [...'abcdefghijklmnopqrstuvwxyz'].filter(
    (text) => routeKey(state, { type: 'text', text }) === null,
  );

interface Stroke {
  readonly gapMs: number;
  readonly name: string;
  readonly isSlip: boolean;
}

/** A third of the users slip. A repeated key that has lost its function is a slip too. */
async function improvise(player: ShortcutPlayer, random: RandomSource): Promise<readonly Stroke[]> {
  const length = random.integer(3, 9);
  const slipShare = pick(random, [0, 0, 0.25]);
  const strokes = [] as Stroke[];
  while (strokes.length < length && !player.hasQuit) {
    const gapMs = random.integer(100, 601);
    await player.pass(gapMs);
    const offered = listOfferedKeys(player.state);
    const last = strokes.at(-1)?.name;
    const slips = random.next() < slipShare ? listSlips(player.state) : [];
    const repeats =
      last !== undefined && random.next() < 0.2 && (slipShare > 0 || offered.includes(last));
    const name = repeats ? last : pick(random, slips.length > 0 ? slips : offered);
    strokes.push({ gapMs, name, isSlip: !offered.includes(name) });
    await player.press(0, name);
  }

  return strokes;
}

function subtract(all: readonly string[], taken: readonly string[]): readonly string[] {
  return taken.reduce(
    (rest, each) => (rest.includes(each) ? rest.toSpliced(rest.indexOf(each), 1) : rest),
    all,
  );
}

const asksAboutField = ({ overlay }: State): boolean =>
  /Did you mean to edit|shortcut for a new key/.test(JSON.stringify(overlay));

interface Comparison {
  readonly label: string;
  readonly hasSlip: boolean;
  readonly doesMore: boolean;
  readonly doesLess: boolean;
  readonly hasChanges: boolean;
}

async function compare(seed: number): Promise<Comparison> {
  const random = createSeededRandom(seed);
  const view = pick(random, VIEWS);
  const answerMs = pick(random, ANSWER_MS);
  const faults = FAULTS.slice(random.integer(0, 3));
  const open = (isColonRequired: boolean): Promise<ShortcutPlayer> =>
    ShortcutPlayer.open(
      { view, isColonRequired, size: { columns: 120, rows: 40 } },
      answerMs,
      faults,
    );
  const oracle = await open(true);
  const strokes = await improvise(oracle, random);
  await oracle.pass(SETTLE_MS);

  const player = await open(false);
  let spellsCommand = false;
  let isAsked = false;
  for (const { gapMs, name } of strokes) {
    await player.press(gapMs, name);
    spellsCommand ||= [promptOf(player.state), player.state.history.at(-1)].some((line) =>
      COMMAND_WORDS.includes(line?.trim() ?? ''),
    );
    // The remaining keys were chosen without this question.
    isAsked = asksAboutField(player.state);
    if (isAsked) break;
  }
  await player.pass(SETTLE_MS);

  const more = subtract(player.changes, oracle.changes);
  const less = subtract(oracle.changes, player.changes);
  const isTakenForText =
    promptOf(player.state) !== promptOf(oracle.state) ||
    player.state.history.length > oracle.state.history.length;
  const pressed = strokes.map(({ gapMs, name }) => `${gapMs} ${name}`).join(', ');
  return {
    label: `seed ${seed}, ${view}, answers in ${answerMs} ms: ${pressed}; more: ${more}; less: ${less}; prompt: ${promptOf(player.state)}`,
    hasSlip: strokes.some(({ isSlip }) => isSlip),
    doesMore: more.length > 0 && !spellsCommand,
    doesLess: (less.length > 0 || isTakenForText) && !isAsked,
    hasChanges: oracle.changes.length > 0,
  };
}

it('changes nothing that the keys would not change with a required colon, and rarely does less', async () => {
  const all: Comparison[] = [];
  for (let seed = 1; seed <= SEQUENCES; seed += 1) all.push(await compare(seed));
  const clean = all.filter(({ hasSlip }) => !hasSlip);
  const slipped = all.filter(({ hasSlip }) => hasSlip);
  const listLess = (some: readonly Comparison[]): readonly string[] =>
    some.flatMap(({ doesLess, label }) => (doesLess ? label : []));
  const more = all.flatMap(({ doesMore, label }) => (doesMore ? label : []));
  expect(more).toEqual([]);
  expect(all.filter(({ hasChanges }) => hasChanges).length).toBeGreaterThan(0.4 * SEQUENCES);
  expect(listLess(clean).length / clean.length, listLess(clean).join('\n')).toBeLessThan(0.015);

  // Two wrong letters, or one while a change waits, look like text.
  expect(listLess(slipped).length / slipped.length).toBeLessThan(0.4);
}, 240_000);
