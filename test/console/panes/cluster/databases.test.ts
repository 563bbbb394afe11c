/**
 * The console on an engine with database files, at two sizes: the screen alone must tell who leads,
 * who lags and why, what is full, and what is next.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { ConsoleBench, has } from '../../../support/console-bench.ts';
import { statusOfFullDatabase } from '../../../support/fake-databases.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { expectScreen } from '../../../support/golden.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

describe.each([
  [80, 24],
  [120, 40],
])('databases at %ix%i', (columns, rows) => {
  it('shows leader, lag, full database and what to do, and replication in place of the log', async () => {
    const driver = new FakeDriver(statusOfFullDatabase());
    driver.isOwner = false;
    for (let job = 1; job <= 2_001; job++) driver.kv.set(`jobs/${job}`, 'done');
    driver.setCapabilities([
      'transfer-leadership',
      'member-changes',
      'compaction',
      'defragmentation',
      'alarms',
    ]);

    const bench = new ConsoleBench(driver, columns, rows, { writable: false });
    driver.emit({
      node: asNodeId('n2'),
      severity: 'error',
      text: 'alarm NOSPACE: the cluster refuses writes',
    });

    const overview = await bench.output.until(
      has(
        'LEADER',
        '32,427',
        'WRITES STOPPED',
        'compact; defragment all; disarm',
        'read-only',
        'n2 alarm NOSPACE',
        'jobs/',
      ),
    );

    expectScreen(overview, `databases-${columns}x${rows}`);
    const replication = await bench.type('2', has('REPLICATION from n1', 'IN FLIGHT'));
    expectScreen(replication, `replication-${columns}x${rows}`);
    bench.input.write('q');
    expect(await bench.ended).toMatchObject({ exitCode: 0 });
  });
});

it('tells members with long names apart, and records no value that is written', async () => {
  const text = JSON.stringify(statusOfFullDatabase()).replaceAll(
    /\bn(\d)\b/g,
    'control-plane-frankfurt-$1',
  );

  const driver = new FakeDriver(JSON.parse(text));
  driver.isOwner = false;
  const bench = new ConsoleBench(driver, 80, 24, { writable: true });
  for (const { id } of driver.status().nodes) driver.emit({ node: id, text: 'answers again' });
  const overview = await bench.output.until(has('answers again'));
  for (const at of [1, 2, 3]) expect(overview).toMatch(new RegExp(`…\\S+-${at} [╮┓]`));
  await bench.type(':put db/password hunter2\r', has('OK'));
  const events = await bench.type('5', has('> put db/password ...', '…kfurt-1', '…kfurt-3'));
  expect(events).not.toMatch(/> .*hunter2/);
  bench.input.write('q');
  await bench.ended;
});
