import { describe, expect, it } from 'vitest';
import type { ActiveFault } from '../../../../src/cluster/driver.ts';
import { commandLine } from '../../../../src/console/panes/command/command.ts';
import { linkCursor } from '../../../../src/console/panes/links/edit.ts';
import { ownState } from '../../../../src/console/state/pane.ts';
import type { State } from '../../../../src/console/state/state.ts';
import {
  consoleState,
  finish,
  lastTask,
  type Played,
  press,
  screenText,
  send,
} from '../../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, fakeFault } from '../../../support/fake-picture.ts';

/** The view Links, with the cursor on n1 to n2. */
function links(...commands: readonly string[]): State {
  const faults = commands.map((command, i): ActiveFault => fakeFault(i + 1, command));
  return press(consoleState(undefined, { ...fakeClusterStatus(5), faults }), ['3']).state;
}

/** What was sent, once no further key came. */
function settled({ state, effects }: Played): Played {
  const due = finish(state, lastTask(effects, 'link-edit'), undefined);
  return { state: due.state, effects: [...effects, ...due.effects] };
}

const sent = ({ effects }: Played): string[] =>
  effects.flatMap((effect) => (effect.type === 'act' ? [effect.line] : []));

describe('the link under the cursor', () => {
  it('cannot lose single messages on etcd', () => {
    const { state, effects } = press(
      { ...links(), capabilities: new Set(['link-faults', 'stream-links']) },
      ['%'],
    );
    expect(JSON.stringify(state.flash)).toContain('cannot lose single messages');
    expect(effects).toEqual([]);
  });

  it('has a legend that names no step, since the step grows with the delay', () => {
    expect(screenText(links('link n1 n2 --delay 100ms'))).toContain('+ slower   - faster');
  });

  it('gets 10 ms slower with each +, as one change', () => {
    const played = settled(press(links(), ['+', '+', '+']));
    expect(sent(played)).toEqual(['link n1 n2 --delay 30ms --instead']);
    expect(played.effects.find(({ type }) => type === 'act')).toMatchObject({
      action: {
        type: 'link',
        from: ['n1'],
        to: ['n2'],
        delayMs: [30, 30],
        drop: 0,
        instead: true,
        forMs: null,
      },
      where: 'key',
    });
  });

  it.each([
    ['link n1 n2 --delay 20ms', ['-'], ['link n1 n2 --delay 10ms --instead']],
    ['link n1 n2 --delay 80ms..120ms', ['+'], ['link n1 n2 --delay 130ms..170ms --instead']],
    ['link n1 n2 --delay 100ms', ['-'], ['link n1 n2 --delay 90ms --instead']],
    ['link n1 n2 --delay 10ms', ['-'], ['heal 1']],
    ['link n1 n2 --delay 10ms', ['+', '-'], []],
    ['link n1 n2 --delay 10ms', ['%', '%'], ['link n1 n2 --delay 10ms --drop 20% --instead']],
    ['link n1 n2 --drop 0.9', ['%'], ['heal 1']],
    ['link n1 n2 --drop 0.5 --duplicate 0.1', ['0'], ['heal 1']],
    ['link n2 n1 --delay 10ms --both', ['+'], ['link n2 n1 --delay 20ms --both --instead']],
    ['link n2,n3 n1 --delay 10ms --both', ['+'], ['link n2,n3 n1 --delay 20ms --both --instead']],
    ['link n3 n1,n2 --delay 10ms', ['+'], ['link n1 n2 --delay 10ms --instead']],
    ['link n1 n3 --delay 10ms', ['+'], ['link n1 n2 --delay 10ms --instead']],
  ])('%s and %j send %j', (command, pressed, lines) => {
    expect(sent(settled(press(links(command), pressed)))).toEqual(lines);
  });

  it('is finished by the next other key, and dropped by Esc and undo', () => {
    const moved = press(links(), ['+', 'l', '+']);
    expect(sent(moved)).toEqual(['link n1 n2 --delay 10ms --instead']);
    expect(sent(settled(moved))).toEqual([
      'link n1 n2 --delay 10ms --instead',
      'link n1 n3 --delay 10ms --instead',
    ]);

    for (const key of ['escape', 'u']) {
      const dropped = press(links(), ['+', key]);
      expect(dropped.state.flash?.text).toBe('The link is unchanged.');
      expect(dropped.state.view).toBe('links');
      expect(sent(settled(dropped))).toEqual([]);
    }
  });

  it('goes on from what was sent, until that is seen or another fault stands there', () => {
    const first = settled(press(links(), ['+']));
    const again = settled(press(first.state, ['+']));
    expect(sent(again)).toEqual(['link n1 n2 --delay 20ms --instead']);
    const fault = fakeFault(7, 'link n1 n2 --delay 50ms');
    const data = {
      type: 'data',
      ownsNodes: true,
      events: [],
      dropped: 0,
      now: 2_000,
      wall: FAKE_NOW,
    } as const;

    const seen = send(first.state, {
      ...data,
      status: { ...fakeClusterStatus(5), faults: [fault] },
    }).state;

    expect(sent(settled(press(seen, ['+'])))).toEqual(['link n1 n2 --delay 60ms --instead']);
  });

  it('keeps the time that a fault has left', () => {
    const start = links('link n1 n2 --delay 10ms');
    const faults = start.status.faults.map((fault) => ({ ...fault, until: start.wall + 12_400 }));
    const timed = { ...start, status: { ...start.status, faults } };
    expect(sent(settled(press(timed, ['+'])))).toEqual([
      'link n1 n2 --delay 20ms --instead --for 12s',
    ]);
  });

  it('keeps an open prompt open when the edit is complete', () => {
    const { state, effects } = press(links(), ['+']);
    const overlay = press(links(), [':']).state.overlay;
    const due = settled({ state: { ...state, overlay }, effects });
    expect(due.state.overlay).toBe(overlay);
    expect(sent(due)).toHaveLength(1);
  });

  it('writes the values that hold into the prompt', () => {
    const line = (state: State): string => ownState(state, commandLine)?.prompt.line.text ?? '';
    expect(line(press(links(), ['=']).state)).toBe('link n1 n2 --delay 80ms..120ms');
    expect(line(press(links('link n1 n2 --delay 5ms --drop 0.25'), ['=']).state)).toBe(
      'link n1 n2 --delay 5ms --drop 25% --instead',
    );
  });

  it('does nothing on the diagonal and where one only looks', () => {
    const onItself = press(links(), ['h', '+']);
    expect(onItself.state.flash?.text).toContain('no link to itself');
    expect(onItself.effects).toEqual([]);
    const looking = press({ ...links(), writable: false }, ['+', '%', '0']);
    expect(looking.effects).toEqual([]);
    expect(linkCursor.get(looking.state).edit).toBeNull();
  });
});
