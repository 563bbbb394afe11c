/** Every frame of a console on simulated nodes under traffic, whose statuses have different ages as those of real nodes do. */

import { expect, it } from 'vitest';
import { computeConnectivity } from '../../src/ops/explain/connectivity.ts';
import { observeConnectivity } from '../../src/ops/explain/diagnosis/reports.ts';
import { countSpareNodes } from '../../src/ops/explain/diagnosis/summary.ts';
import { alignStatuses } from '../../src/ops/explain/one-moment.ts';
import { findFalseClaims, findFalseEvents } from '../support/frame-rules.ts';
import { SimulatedConsole } from '../support/simulated-console.ts';

it('draws only states that Raft can reach and that the faults allow', async () => {
  const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 });
  const { driver, env, session } = cluster;
  const claims = new Set<string>();
  let mixedFrames = 0;
  cluster.onFrame = () => {
    for (const claim of findFalseClaims(session.state)) claims.add(claim);
    if (alignStatuses(driver.status()) !== driver.status()) mixedFrames += 1;
    // The simulator's own view is of one moment, so nothing in it may change.
    const truth = env.driver.status();
    expect(alignStatuses(truth)).toBe(truth);
  };
  cluster.hasTraffic = true;
  // The first node reports first, so the statuses of its followers are newer than its own.
  if (driver.status().leader !== 'n1') await cluster.type('transfer n1');
  expect(await cluster.pass(2_000)).toMatch(/all logs are in step.*\n.*\n│ all 5 .* k\d=#\d+/);
  await cluster.type('partition n1,n2 / n3,n4,n5');
  expect(countSpareNodes(driver.status())).toBe(0);
  expect(await cluster.pass(4_000)).not.toContain('all 5');
  // A console on another machine has no ledger, and relies on what the nodes hear.
  const heard = observeConnectivity({ ...driver.status(), faults: [] });
  expect([...heard.cuts].sort()).toEqual([...computeConnectivity(driver.status()).cuts].sort());
  for (const command of ['heal', 'kill leader', 'heal', 'pause leader', 'heal']) {
    await cluster.type(command);
    await cluster.pass(1_200);
  }
  // A busy console sees no status between the kill and the election.
  await env.run(driver.act({ type: 'kill', nodes: [driver.status().leader ?? expect.fail('no leader')], forMs: null }));
  await env.pass(3_000);
  cluster.look();
  expect(session.state.events.items.at(-1)?.text).toMatch(/^as predicted: .* writes paused for 0\.\d s/);
  await cluster.type('pause followers');
  expect(await cluster.pass(3_000)).toMatch(/WRITES STOPPED.*writes are stopped/s);
  expect([...claims, ...findFalseEvents(session.state.events.items)]).toEqual([]);
  expect(mixedFrames).toBeGreaterThan(10);
}, 60_000);
