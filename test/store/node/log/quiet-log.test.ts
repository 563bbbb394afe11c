import { describe, expect, it } from 'vitest';
import { createQuietLogger, type LogLevel } from '../../../../src/store/node/log/quiet-log.ts';

function quiet(lowest: LogLevel = 'info') {
  const lines: unknown[][] = [];
  const clock = { now: 0 };
  const log = createQuietLogger(
    (...line) => void lines.push(line),
    () => clock.now,
    lowest,
  );
  return { lines, clock, log };
}

describe('the log of a node', () => {
  it('writes repeated lines less and less often, so a day without quorum takes kilobytes', () => {
    const { lines, clock, log } = quiet();
    for (let second = 0; second < 86_400; second += 1) {
      clock.now = second * 1_000;
      log('info', 'role', { role: 'pre-candidate', term: 4, reason: 'the leader is silent' });
      log('info', 'role', { role: 'follower', term: 4, reason: 'no majority' });
    }
    expect(lines.length).toBeLessThan(50);
    expect(lines.at(-1)).toMatchObject(['info', 'role', { repeated: 65_536 }]);
  });

  it('writes each distinct line', () => {
    const { lines, log } = quiet();
    for (const role of ['leader', 'follower', 'candidate', 'pre-candidate', 'learner', 'x', 'y']) log('info', 'role', { role });
    expect(lines).toHaveLength(7);
  });

  it('writes a line again that was silent for more than an hour', () => {
    const { lines, clock, log } = quiet();
    for (let i = 0; i < 7; i += 1) log('warn', 'sync');
    clock.now = 3_600_001;
    log('warn', 'sync');
    expect(lines).toHaveLength(5);
  });

  it('leaves out what is below its level', () => {
    const { lines, log } = quiet('warn');
    log('info', 'role');
    log('error', 'fatal');
    expect(lines).toEqual([['error', 'fatal', {}]]);
  });
});
