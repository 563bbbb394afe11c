import { describe, expect, it } from 'vitest';
import {
  backgroundFromEnv,
  parseBackgroundReply,
} from '../../../src/console/terminal/background.ts';
import { ConsoleBench, has } from '../../support/console-bench.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

describe('the background of a terminal', () => {
  it.each([
    [']11;rgb:ffff/ffff/ffff\x1b\\', 'light'],
    [']11;rgb:fd/f6/e3\x07', 'light'],
    [']11;rgb:0000/2b2b/3636\x1b\\', 'dark'],
    [']11;rgba:1e1e/1e1e/1e1e/ffff\x07', 'dark'],
    [']10;rgb:ffff/ffff/ffff\x07', null],
    [']11;what\x07', null],
  ])('is told by %j', (reply, background) => {
    expect(parseBackgroundReply(reply)).toBe(background);
  });

  it('is guessed from COLORFGBG, else dark', () => {
    expect(backgroundFromEnv({ COLORFGBG: '0;15' })).toBe('light');
    expect(backgroundFromEnv({ COLORFGBG: '0;default;7' })).toBe('light');
    expect(backgroundFromEnv({ COLORFGBG: '15;0' })).toBe('dark');
    expect(backgroundFromEnv({})).toBe('dark');
  });

  it('is asked for, and the answer changes the colours of the screen', async () => {
    const bench = new ConsoleBench(new FakeDriver(fakeClusterStatus(3)), 80, 24, { theme: 'auto' });
    await bench.output.until(has('3/3 up'));
    expect(bench.output.written).toContain('\x1b]11;?\x1b\\');
    const isLight = (): boolean => bench.output.styled.includes('⟦b 23:');
    expect(isLight()).toBe(false);
    bench.input.write('\x1b]11;rgb:ffff/ffff/ffff\x1b\\');
    await bench.output.until(isLight);
    expect(bench.output.text).toContain('3/3 up');
    await bench.detach();
  });
});
