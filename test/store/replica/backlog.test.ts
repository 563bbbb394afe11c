import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { Backlog } from '../../../src/store/replica/backlog.ts';

describe('a backlog', () => {
  it('returns its entries in the order in which they were added', async () => {
    const steps = fc.array(
      fc.oneof(fc.record({ push: fc.nat(4) }), fc.record({ shift: fc.nat(4) })),
    );

    await fc.assert(
      fc.property(steps, (all) => {
        const backlog = new Backlog();
        const model: number[] = [];
        let next = 1;
        for (const step of all) {
          if ('push' in step) {
            const indexes = Array.from({ length: step.push }, () => next++);
            model.push(...indexes);
            backlog.push(
              indexes.map((index) => ({
                index: asLogIndex(index),
                term: asTerm(1),
                time: asWallClockTime(0),
                kind: 'noop',
                data: '',
              })),
            );
          } else {
            for (let i = 0; i < step.shift; i += 1) {
              expect(backlog.shift()?.index ?? null).toBe(model.shift() ?? null);
            }
          }
          expect(backlog.length).toBe(model.length);
        }

        backlog.clear();
        expect([backlog.length, backlog.shift()]).toEqual([0, null]);
      }),
    );
  });

  it('ends a slice after 10 ms or at the limit of entries', () => {
    const backlog = new Backlog();
    const noop = { term: asTerm(1), time: asWallClockTime(0), kind: 'noop', data: '' } as const;
    backlog.push(Array.from({ length: 1_000 }, (_, i) => ({ ...noop, index: asLogIndex(i + 1) })));
    let now = 0;
    const clock = { now: () => asMillis(now) };
    const applied: number[] = [];
    backlog.slice(500, clock, ({ index }) => applied.push(index) > 0);
    expect([applied.length, applied.at(-1), backlog.length]).toEqual([500, 500, 500]);
    backlog.slice(500, clock, () => {
      now += 1;
      return true;
    });

    expect(now).toBeGreaterThan(10);
    expect(500 - backlog.length).toBe(11);
  });
});
