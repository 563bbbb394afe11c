import { describe, expect, it, vi } from 'vitest';
import { assert, InvariantViolation } from '../../../src/base/assert.ts';
import {
  type Procedure,
  run,
  type Step,
  wait,
  waitForAll,
} from '../../../src/store/storage/sequence.ts';

const failure = new Error('EIO');

describe('a disk procedure', () => {
  it('stops at a failed step and passes its error to the callback', () => {
    const later = vi.fn();
    const done = vi.fn();
    function* procedure(): Procedure {
      yield (next) => next(failure);
      yield later;
    }
    run(procedure(), done);
    expect([done.mock.calls, later.mock.calls]).toEqual([[[failure, null]], []]);
  });

  it('throws a failed assertion instead of reporting it as a disk error', () => {
    const done = vi.fn();
    function* procedure(): Procedure {
      assert((yield* wait<number>((next) => next(null, 1))) === 2, 'the result is 2');
    }
    expect(() => run(procedure(), done)).toThrow(InvariantViolation);
    expect(done).not.toHaveBeenCalled();
  });

  it.each([
    ['their results in order', null, [null, ['a', 'b']]],
    ['the first error', failure, [failure, null]],
  ])('waits for all parallel steps and reports %s', (_, error, expected) => {
    const pending: Parameters<Step<string>>[0][] = [];
    const done = vi.fn();
    run(
      waitForAll<number, string>([0, 1], (_item, next) => pending.push(next)),
      done,
    );
    pending[1]?.(error, 'b');
    expect(done).not.toHaveBeenCalled();
    pending[0]?.(null, 'a');
    expect(done.mock.calls).toEqual([expected]);
  });
});
