/** A partition shows in the keys of the first view, on real nodes and a real terminal. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { freshHome } from '../process/in-home.ts';
import { needs } from '../support/programs.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';

const home = freshHome();

async function showTwoValues(...flags: readonly string[]): Promise<void> {
  const screen = new PtyScreen(['start', '3', ...flags], home.path, 120, 40);
  onTestFinished(() => screen.close());
  const run = async (line: string, wanted: RegExp): Promise<void> => {
    await screen.press(`:${line}\r`, (text) => wanted.test(text) || text.includes('y/N'));
    if (screen.text.includes('y/N')) {
      await answer(
        screen,
        'y',
        screen.until((text) => !text.includes('y/N')),
      );
    }
    await screen.until((text) => wanted.test(text));
  };

  await screen.until((text) => text.includes('All nodes follow'));
  await run('put color red', /color +red +rev/);
  await screen.until(
    (text) =>
      new Set(Array.from(text.matchAll(/[│┃] commit +(\d+)/g), ([, index]) => index)).size === 1,
  );

  await run('partition n1,n2 / n3', /majority: serves.*color +red +╳ red /s);
  await run('put color blue', /color +blue +╳ red /);
  expect(screen.text).toMatch(/n1 n2 +╳ n3 \(stale\)/);
  await run('heal', /color +blue +rev/);
  expect(screen.text).not.toContain('(stale)');
}

it('shows both values in a partition, and one after the heal', () => showTwoValues());

describe('on etcd', needs('etcd'), () => {
  it('shows both values in a partition, and one after the heal', () =>
    showTwoValues('--engine', 'etcd'));
});
