/** Everyday sequences of shortcuts, in both modes of the preference `colon`. */

import { describe, expect, it } from 'vitest';
import { promptOf } from '../../support/console-state.ts';
import { ShortcutPlayer, setUpVirtualTime } from './shortcut-player.ts';

setUpVirtualTime();

const FAULTS = ['isolate n5', 'link n3 n4 --drop 10%'];

async function listChanges(player: ShortcutPlayer): Promise<readonly string[]> {
  await player.pass(5_000);
  return player.changes;
}

describe.each(['optional', 'required'])('with the colon %s', (colon) => {
  const open = (
    view: string,
    answerMs = 0,
    lines: readonly string[] = [],
  ): Promise<ShortcutPlayer> =>
    ShortcutPlayer.open({ view, isColonRequired: colon === 'required' }, answerMs, lines);

  it.each([100, 450, 2_000])(
    'explains one wrong letter, and takes the keys that follow %i ms apart',
    async (gapMs) => {
      const player = await open('overview');
      await player.press(gapMs, 'i');
      expect(player.session.text).toContain('i does nothing here.');
      await player.press(gapMs, '4j');
      expect(player.session.text).toContain('KEYS 2 of 6');
      await player.press(gapMs, 'q?');
      expect(player.state.overlay).toMatchObject({ question: 'quit' });
    },
  );

  it.each([
    [100, 0],
    [100, 20],
    [450, 0],
    [450, 100],
    [700, 150],
  ])('deletes three keys with x y at %i ms a key and %i ms an answer', async (gapMs, answerMs) => {
    const player = await open('keys', answerMs);
    await player.press(gapMs, 'xyxyxy');
    expect([await listChanges(player), player.state.overlay]).toEqual([
      ['deleted a', 'deleted b', 'deleted c'],
      null,
    ]);
  });

  it.each([100, 150, 450])('deletes three keys with x Enter at %i ms a key', async (gapMs) => {
    const player = await open('keys', 20);
    await player.press(gapMs, 'x', 'enter', 'x', 'enter', 'x', 'enter');
    expect([await listChanges(player), player.state.overlay]).toEqual([
      ['deleted a', 'deleted b', 'deleted c'],
      null,
    ]);
  });

  it.each(['enter', 'y'])(
    'keeps an x that follows %s while the deletion is still running',
    async (answer) => {
      const player = await open('keys', 100);
      for (let round = 0; round < 2; round += 1) {
        await player.press(80, 'x');
        await player.press(600, answer);
      }
      expect(await listChanges(player)).toEqual(['deleted a', 'deleted b']);
    },
  );

  describe.each([
    [100, 40],
    [100, 150],
    [450, 400],
    [700, 0],
    [700, 900],
  ])('at %i ms a key and %i ms an answer', (gapMs, answerMs) => {
    it.each(['x', 'enter'])('heals two faults with %s twice', async (key) => {
      const player = await open('faults', answerMs, FAULTS);
      await player.press(gapMs, key, key);
      expect(await listChanges(player)).toEqual([
        'healed isolate n5',
        'healed link n3 n4 --drop 0.1',
      ]);
    });

    it.each(['u', 'H', 'fh'])('ends a new fault with %s', async (key) => {
      const player = await open('overview', answerMs);
      await player.press(gapMs, 'fk', key);
      expect(await listChanges(player)).toEqual(['killed n1', 'healed kill n1']);
    });
  });

  it.each([
    ['qy', ['quit']],
    ['qn', []],
    ['Ry', ['restarted n1']],
    ['Rn', []],
    ['tn', []],
  ])('takes the answer of %s at once', async (letters, changes) => {
    const player = await open('overview');
    await player.press(60, letters);
    expect([player.changes, player.state.overlay]).toEqual([changes, null]);
  });

  describe.each([
    [250, 30],
    [500, 90],
    [660, 40],
  ])('a key that repeats after %i ms and then every %i ms', (firstMs, nextMs) => {
    it.each([
      ['q', 'overview', [], { type: 'confirm' }],
      ['x', 'keys', [], { stage: 'review' }],
      ['enter', 'overview', [':kill n1,n2,n3'], { type: 'confirm' }],
      ['enter', 'keys', ['c', '2'], { stage: 'review' }],
    ])(
      'does not answer the question that it has opened: %s in %s',
      async (key, view, before, question) => {
        const player = await open(view);
        await player.press(1_100, ...before, key);
        const asked = player.state.overlay;
        expect(asked).toMatchObject(question);
        await player.press(firstMs, key);
        await player.press(nextMs, ...Array<string>(20).fill(key));
        expect([await listChanges(player), player.state.overlay]).toEqual([[], asked]);
      },
    );
  });

  it('cuts a link and heals it again straight after another change', async () => {
    const player = await open('links', 100, ['isolate n5']);
    await player.press(400, 'H', 'space', 'space');
    expect(await listChanges(player)).toEqual([
      'healed isolate n5',
      'changed the link n1 to n2',
      'healed link n1 n2 --drop 1',
    ]);
  });

  it('takes a second Enter that is not held', async () => {
    const player = await open('keys');
    await player.press(1_100, 'c2');
    await player.press(300, 'enter', 'enter');
    expect(await listChanges(player)).toEqual(['wrote a2=red']);
  });

  it.each([
    ['overview', 'q'],
    ['overview', 'R'],
    ['keys', 'x'],
  ])('takes no pasted answer in %s after %s', async (view, key) => {
    const player = await open(view);
    await player.press(0, key, 'y');
    await player.pass(2_000);
    player.session.take({
      type: 'key',
      key: { type: 'paste', text: 'y' },
      now: player.state.now,
      wall: player.state.wall,
    });

    await player.pass(2_000);
    await player.press(0, '-y');
    expect(await listChanges(player)).toEqual([]);
    await player.press(300, 'y');
    expect(await listChanges(player)).toHaveLength(1);
  });
});

describe('an effect that waits', () => {
  it.each(['uj', 'ukk', 'ulh', 'uG', 'Hj'])(
    'begins at the last move of %s, so that a slip cannot cancel it',
    async (letters) => {
      const player = await ShortcutPlayer.open({}, 0, ['isolate n5']);
      await player.press(300, letters, 'i');
      expect([player.changes, player.state.overlay]).toEqual([['healed isolate n5'], null]);
    },
  );

  it.each([
    ['overview', 'u', 'Waiting for a pause in typing: undo', 'Running: undo'],
    ['keys', 'xy', 'Waiting for a pause in typing.', '0 of 1 done.'],
  ])('is not shown as running in %s', async (view, letters, waiting, running) => {
    const player = await ShortcutPlayer.open({ view }, 100, FAULTS);
    await player.press(500, letters);
    expect(player.session.text).toContain(waiting);
    expect(player.session.text).not.toContain(running);
    await player.pass(700);
    expect(player.session.text).toContain(running);
  });

  it('does not keep p from pausing the view, which refuses the next change', async () => {
    const player = await ShortcutPlayer.open({}, 0, FAULTS);
    await player.press(200, 'upH');
    expect(await listChanges(player)).toEqual(['healed link n3 n4 --drop 0.1']);
  });
});

it.each(['sad', 'and', 'cat', 'keys'])(
  'takes the word %s for text even without Enter',
  async (text) => {
    const player = await ShortcutPlayer.open({}, 0, FAULTS);
    await player.press(200, text);
    expect([await listChanges(player), promptOf(player.state)]).toEqual([[], text]);
    expect(player.session.effects.filter(({ type }) => type === 'copy')).toEqual([]);
  },
);

it('takes every letter of a command as a shortcut at once if the colon is required', async () => {
  const player = await ShortcutPlayer.open({ isColonRequired: true }, 0, ['isolate n5']);
  await player.press(100, 'u');
  expect(player.changes).toEqual(['healed isolate n5']);
  await player.press(100, 'ndy');
  expect([player.hasQuit, promptOf(player.state)]).toEqual([true, null]);
});
