import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { poll } from '../../src/base/wait.ts';
import { checkLinearizability } from '../../src/check/linearizability-checker.ts';
import { dispatch } from '../../src/client/call.ts';
import type { KvClient } from '../../src/client/kv-client.ts';
import {
  findCluster,
  findMemberProcesses,
} from '../../src/hosting/local/processes/find-cluster.ts';
import { killNode } from '../../src/hosting/local/processes/processes.ts';
import { MAX_LEASE_EXPIRY_MS } from '../../src/lab/torture/lease-holder.ts';
import { startTortureCluster } from '../../src/lab/torture/own-cluster.ts';
import { createTortureReport } from '../../src/lab/torture/report.ts';
import { TortureResultWriter } from '../../src/lab/torture/result-writer.ts';
import { TortureRun } from '../../src/lab/torture/run.ts';
import { parseOperationHistory } from '../support/parse-history.ts';
import { startRotten } from '../support/rotten-node.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../support/search-size.ts';
import { runCommand } from './run-command.ts';

const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const WRONG_VALUE = 'something else';

let folder = '';
let child: ChildProcess | null = null;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'raftkv-torture-test-'));
});
afterEach(() => {
  child?.kill('SIGKILL');
  child = null;
  rmSync(folder, { recursive: true, force: true });
});

/** The program itself; `onProgress` hears each line on standard error. */
async function torture(args: readonly string[], onProgress: (line: string) => void = () => {}) {
  const started = spawn(process.execPath, [
    PROGRAM,
    'torture',
    '--out',
    folder,
    '--least',
    '10',
    ...args,
  ]);

  child = started;
  let out = '';
  started.stdout.on('data', (chunk: Buffer) => {
    out += chunk.toString();
  });

  started.stderr.on('data', (chunk: Buffer) => onProgress(chunk.toString()));
  const [exit] = await once(started, 'close');
  return { exit, out };
}

describe('torture', () => {
  it('injects faults into real nodes, checks the history, and saves the evidence', async () => {
    const seconds = String(searchSize(16, 3));
    const kinds = 'kill-leader,hung-disk,power-loss-all,rot';
    const { exit, out } = await torture([
      '--seconds',
      seconds,
      '--nodes',
      '3',
      '--seed',
      '5',
      '--faults',
      kinds,
      '--json',
    ]);

    const report = JSON.parse(out);
    expect(report, out).toMatchObject({
      verdict: 'kept',
      exit: 0,
      nodes: 3,
      seed: 5,
      broken: [],
      failed: [],
      equalState: true,
    });

    expect(exit).toBe(0);
    expect(
      report.promises['acknowledged-writes'],
      'what clients were told is compared',
    ).toBeGreaterThan(100);

    expect(Object.keys(report.faults).length).toBeGreaterThan(0);
    expect(report.snapshots.taken, 'the log is compacted while it is broken').toBeGreaterThan(0);
    expect(report).toEqual({
      ...JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8')),
      folder,
    });

    const history = parseOperationHistory(readFileSync(join(folder, 'history.ndjson'), 'utf8'));
    expect(history.length).toBeGreaterThanOrEqual(report.acked);
    expect(checkLinearizability(history).verdict).toBe('linearizable');
    expect(readdirSync(folder).toSorted()).toEqual([
      'events.ndjson',
      'history.ndjson',
      'report.json',
      'report.txt',
    ]);
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'holds watches and locks through compactions and the replacement of every member',
    async () => {
      const { out } = await torture([
        '--seconds',
        '1',
        '--nodes',
        '3',
        '--seed',
        '1',
        '--faults',
        'kill-leader,add-node,remove-node',
        '--json',
      ]);

      const { longLived, ...report } = JSON.parse(out);
      expect(report, out).toMatchObject({ verdict: 'kept', membersReplaced: 3 });
      expect(
        Math.min(longLived.events, longLived.handovers, longLived.compactions),
      ).toBeGreaterThan(2);
    },
  );

  it.runIf(RUNS_FULL_SEARCHES)(
    'heals faults, stops the nodes and reports partial results when interrupted',
    async () => {
      let told = false;
      const { exit, out } = await torture(
        ['--nodes', '3', '--faults', 'pause', '--keep'],
        (line) => {
          if (!told && line.includes('epoch 1')) child?.kill('SIGINT');
          told ||= line.includes('epoch 1');
        },
      );

      expect([exit, out]).toEqual([130, expect.stringContaining('interrupted')]);
      const { dir, file } = await findCluster({ home: join(folder, 'cluster'), name: 'torture' });
      expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual([
        'down',
        'down',
        'down',
      ]);

      expect(existsSync(join(folder, 'report.json'))).toBe(true);
      // What is kept is not tortured again: its old values would be taken for lies.
      expect(await torture([])).toMatchObject({ exit: 1 });
    },
  );

  it.runIf(RUNS_FULL_SEARCHES)(
    'continues until a fault is possible, and prints the flags that repeat its load',
    async () => {
      // This seed begins with a ring, which needs four nodes.
      const { exit, out } = await torture(
        '--seconds 1 --nodes 3 --seed 2 --faults ring,transfer --clients 8'.split(' '),
      );
      expect([exit, out]).toEqual([0, expect.stringContaining('transfer 1; 1 not possible')]);
      expect(out).toContain('--clients 8 --rate 400 --least 10');
    },
  );

  it('refuses unknown kinds of fault', async () => {
    expect(
      await runCommand(['torture', '--out', folder, '--faults', 'earthquake'], {}),
    ).toMatchObject({ exit: 2 });
  });

  it.runIf(RUNS_FULL_SEARCHES)('detects an acknowledged write that never happened', async () => {
    const cluster = await startTortureCluster(folder, 3, 4);
    const records = await TortureResultWriter.open(folder);

    // A wrong value that is overwritten before any read leaves no trace, so the puts go wrong until
    // one has been read.
    let isRead = false;
    try {
      const result = await new TortureRun({
        driver: cluster.driver,
        connect: cluster.connect,
        clients: cluster.clients.map((kv) => withWrongPuts(kv, () => !isRead)),
        options: { seed: 1, seconds: 1, kinds: ['transfer'], perSecond: 200, minPerSecond: 10 },
        onOperation: (operation) => {
          isRead ||= JSON.stringify(operation).includes(WRONG_VALUE);
          records.add(operation);
        },
        onProgress: () => {},
        signal: new AbortController().signal,
      }).run();
      const report = createTortureReport(result);
      expect(report).toMatchObject({ verdict: 'broken', exit: 5 });
      await records.finish(result, report, []);
      expect(readFileSync(join(folder, 'culprit-1.html'), 'utf8')).toContain('torture/1/');
    } finally {
      await cluster.end(false);
    }
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'does not report leases that a series of new leaders has extended',
    async () => {
      const { driver, clients, end } = await startTortureCluster(folder, 3, 4);
      const transfer = async () => {
        const { leader } = driver.status();
        await driver
          .act({ type: 'transfer', to: asNodeId(leader === 'n1' ? 'n2' : 'n1') })
          .catch(() => null);
        return false;
      };

      let transfers = null;
      try {
        const result = await new TortureRun({
          driver,
          clients,
          connect: null,
          options: { seed: 1, seconds: 1, kinds: ['transfer'], perSecond: 200, minPerSecond: 10 },
          onOperation: () => {},
          onProgress: ({ phase }) => {
            if (phase === 'last look') {
              transfers ??= poll(transfer, { timeoutMs: MAX_LEASE_EXPIRY_MS, intervalMs: 300 });
            }
          },
          signal: new AbortController().signal,
        }).run();
        expect(transfers).not.toBeNull();
        expect(result).toMatchObject({ broken: [], failed: [] });
      } finally {
        await transfers;
        await end(false);
      }
    },
  );

  it.runIf(RUNS_FULL_SEARCHES).each([
    [
      'reports a lease that does not expire',
      false,
      expect.arrayContaining([expect.stringContaining('lease should have expired')]),
    ],
    ['does not judge leases if it is interrupted before they can expire', true, []],
  ])('%s', async (_, isInterrupted, broken) => {
    const { driver, clients, end } = await startTortureCluster(folder, 3, 4);
    const interrupt = new AbortController();
    try {
      const result = await new TortureRun({
        driver,
        clients: clients.map(withLongLeases),
        connect: null,
        options: { seed: 1, seconds: 1, kinds: ['transfer'], perSecond: 200, minPerSecond: 10 },
        onOperation: () => {},
        onProgress: ({ phase }) => {
          if (phase === 'last look' && isInterrupted) interrupt.abort();
        },
        signal: interrupt.signal,
      }).run();
      expect(result).toMatchObject({ broken, interrupted: isInterrupted });
    } finally {
      await end(false);
    }
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'stops at a violated invariant, with the message of the checker',
    async () => {
      const cluster = await startTortureCluster(folder, 3, 4);
      try {
        const { dir } = await findCluster({ home: cluster.home, name: 'torture' });
        await killNode(dir, 'n3');
        await startRotten(dir, 'n3');
        // No client of the run reads it: only the hashes of the states can tell.
        await cluster.driver.kv.put('canary', 'sings');
        const result = await new TortureRun({
          driver: cluster.driver,
          connect: cluster.connect,
          clients: cluster.clients,
          options: { seed: 1, seconds: 60, kinds: ['transfer'], perSecond: 200, minPerSecond: 10 },
          onOperation: () => {},
          onProgress: () => {},
          signal: new AbortController().signal,
        }).run();
        // States are compared at the end of each epoch; the time is for a dozen.
        expect(result.epochs).toHaveLength(1);
        const report = createTortureReport(result);
        expect(report).toMatchObject({ verdict: 'broken', exit: 5 });
        expect(report.broken).toContainEqual(
          expect.stringMatching(
            /^state-machine-safety: the same applied index is the same state: .*"n3":/,
          ),
        );
      } finally {
        await cluster.end(false);
      }
    },
  );
});

function withLongLeases(kv: KvClient): KvClient {
  return kv.wrap((call) =>
    dispatch(
      {
        'lease.grant': (params, options) =>
          call('lease.grant', { ...params, ttlMs: 600_000 }, options),
      },
      call,
    ),
  );
}

/** A wrong put is acknowledged, but another value is written. */
function withWrongPuts(kv: KvClient, isWrong: () => boolean): KvClient {
  return kv.wrap((call) =>
    dispatch(
      {
        'kv.put': (params, options) =>
          call('kv.put', isWrong() ? { ...params, value: WRONG_VALUE } : params, options),
      },
      call,
    ),
  );
}
