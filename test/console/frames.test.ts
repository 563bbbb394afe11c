/**
 * Every frame of a console on simulated nodes under traffic, whose statuses have different ages as
 * those of real nodes do.
 */

import { expect, it } from 'vitest';
import { readRangePages } from '../../src/client/reading/range-reader.ts';
import { computeConnectivity } from '../../src/explain/connectivity.ts';
import { observeConnectivity } from '../../src/explain/diagnosis/reports.ts';
import { countSpareNodes } from '../../src/explain/diagnosis/summary.ts';
import { alignStatuses } from '../../src/explain/one-moment.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import { ConsoleSession } from '../support/console-session.ts';
import { findFalseClaims, findFalseEvents, findFalseKeyClaims } from '../support/frame-rules.ts';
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
  await env.run(
    driver.act({
      type: 'kill',
      nodes: [driver.status().leader ?? expect.fail('no leader')],
      forMs: null,
    }),
  );

  await env.pass(3_000);
  cluster.look();
  expect(session.state.events.items.at(-1)?.text).toMatch(
    /^as predicted: .* writes paused for 0\.\d s/,
  );

  await cluster.type('pause followers');
  expect(await cluster.pass(3_000)).toMatch(/WRITES STOPPED.*writes are stopped/s);
  expect([...claims, ...findFalseEvents(session.state.events.items)]).toEqual([]);
  expect(mixedFrames).toBeGreaterThan(10);
}, 60_000);

it.each([10, 5_000])(
  'says only what is true of a store of %i keys, with a bounded number of reads',
  async (count) => {
    const cluster = await SimulatedConsole.open({ columns: 120, rows: 40 }, 3);
    const { driver, env } = cluster;
    await cluster.type('transfer n1');
    const names = Array.from({ length: count }, (_, i) => `app/${i}`);
    for (let at = 0; at < count; at += 100) {
      await env.run(
        driver.kv.transaction({
          success: names.slice(at, at + 100).map((put) => ({ put, value: 'old' })),
        }),
      );
    }

    const rewrite = async (key: string, value: string): Promise<void> => {
      await env.run(driver.kv.put(key, value));
      await env.run(
        Promise.all(Array.from({ length: 92 }, () => driver.kv.put('heartbeat', 'alive'))),
      );
    };

    /** A console that opens now has seen none of the changes. */
    const check = async (): Promise<string> => {
      await cluster.pass(1_000);
      let calls = 0;
      let rows = 0;
      const kv = driver.kv.wrap((call) => async (method, params, options) => {
        const result = await call(method, params, options);
        calls = calls + 1;
        rows = rows + ((result as { kvs?: unknown[] }).kvs?.length ?? 1);
        return result;
      });

      const late = new ConsoleSession(
        { size: cluster.session.state.size, now: env.now },
        { ...driver, kv },
      );

      late.take({ type: 'clock', now: env.now, wall: env.now });
      await cluster.pass(3_500);
      const stores = new Map<string, KeyValue[]>();
      for (const { id } of driver.status().nodes) {
        const pages = await Array.fromAsync(
          readRangePages(
            driver.kv.wrap(() => env.peek(id)),
            { prefix: '' },
            { consistency: 'stale' },
          ),
        );
        stores.set(
          id,
          pages.flatMap(({ kvs }) => kvs),
        );
      }

      for (const { state, text } of [cluster.session, late]) {
        for (const size of [state.size, { columns: 80, rows: 24 }]) {
          expect(findFalseKeyClaims({ ...state, size }, stores), text).toEqual([]);
        }
      }

      expect([calls < 50, rows < 200], `${calls} calls, ${rows} rows`).toEqual([true, true]);
      return late.text;
    };

    await rewrite('zone', 'red');
    expect(await check()).toContain(count === 10 ? 'newest first' : 'a sample');
    await cluster.type('isolate n3');
    await cluster.pass(200);
    await rewrite('zone', 'blue');
    expect(await check()).toMatch(
      /n3 \(stale\).*\n│.zone +blue +╳ red .*\n│.heartbeat +alive +╳ alive \(rev \d+\)/,
    );
  },
  60_000,
);
