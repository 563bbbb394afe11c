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
    for (const role of ['leader', 'follower', 'candidate', 'pre-candidate', 'learner', 'x', 'y']) {
      log('info', 'role', { role });
    }
    expect(lines).toHaveLength(7);
  });

  it('names the winner of every term, and every peer with a problem', () => {
    const { lines, clock, log } = quiet();
    for (let term = 1; term <= 414; term += 1) {
      clock.now += 1_000;
      log('info', 'role', {
        role: 'follower',
        term,
        leader: 'n2',
        reason: 'heard from the leader',
      });
    }

    for (let peer = 2; peer <= 9; peer += 1) log('info', 'connection cut', { peer: `n${peer}` });
    expect(lines).toHaveLength(414 + 8);
  });

  it('bounds the lines of a minute, counts the others, and lets no flood hide an error', () => {
    const { lines, clock, log } = quiet();
    for (let term = 0; term < 1_000; term += 1) log('info', 'role', { term });
    expect(lines).toHaveLength(200);
    for (let count = 0; count < 1_000; count += 1) log('info', `message ${count}`);
    expect(lines).toHaveLength(400);
    log('error', 'fatal');
    clock.now = 60_000;
    log('info', 'role', { term: 1_000 });
    expect(lines.slice(400)).toEqual([
      ['error', 'fatal', { omitted: 800 }],
      ['info', 'role', { term: 1_000 }],
    ]);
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
