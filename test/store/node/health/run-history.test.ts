import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { RunHistory } from '../../../../src/store/node/health/run-history.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-runs-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

function begin(): RunHistory {
  const history = new RunHistory(dir);
  history.begin();
  return history;
}

it('tells the next process how each one has ended, and the last fatal error', () => {
  begin().end(new Error('the disk failed'));
  begin();
  begin().end(null);
  expect(begin().report).toMatchObject({
    count: 3,
    runs: [{ end: 'failed' }, { end: 'killed' }, { end: 'stopped' }],
    lastFatal: { error: 'the disk failed' },
  });
});

it('keeps its size with many runs and the longest error', () => {
  for (let run = 0; run < 20; run += 1) begin().end(new Error('\u0001'.repeat(9_000)));
  expect(begin().report?.count).toBe(20);
  expect(statSync(join(dir, 'runs.json')).size).toBe(4_096);
});

it('starts over after damage, and ignores a folder that is gone', () => {
  begin();
  writeFileSync(join(dir, 'runs.json'), '{"count":');
  const history = begin();
  expect(history.report).toMatchObject({ count: 0, runs: [] });
  rmSync(dir, { recursive: true });
  expect(() => history.end(null)).not.toThrow();
});
