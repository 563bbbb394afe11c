import { expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { Suspension } from '../../../../src/store/node/guard/suspension.ts';

it('lasts while any peer repeats its verdict, and ends when the last one is silent', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const inBackground = (ms: number, run: () => void) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  };

  const accusers: unknown[] = [];
  const suspension = new Suspension({ inBackground }, (reason) =>
    accusers.push(reason?.peer ?? null),
  );

  const refuse = (id: string): void =>
    suspension.set(asNodeId(id), { cause: 'second-copy', peer: asNodeId(id) });
  refuse('n1');
  refuse('n2');
  suspension.set(asNodeId('n1'), null);
  for (let second = 0; second < 20; second += 1) {
    vi.advanceTimersByTime(1_000);
    refuse('n2');
  }

  expect(accusers).toEqual(['n1', 'n2']);
  vi.advanceTimersByTime(5_000);
  expect(accusers).toEqual(['n1', 'n2', null]);
});
