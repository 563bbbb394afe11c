import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { BenchmarkRecorder } from '../../../src/lab/bench/benchmark-recorder.ts';
import {
  assertSameBenchmarkLoad,
  computeBenchmarkRatios,
  formatBenchmarkComparison,
  readBenchmarkBaseline,
} from '../../../src/lab/bench/compare.ts';
import { formatBenchmarkReport, plotBenchmarkTimeline } from '../../../src/lab/bench/report.ts';
import { ResourceUsageMeter } from '../../../src/lab/bench/resource-usage-meter.ts';
import type { BenchmarkResult } from '../../../src/lab/bench/result.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';
import { fakeStatus } from '../../support/fake-status.ts';

const folder = mkdtempSync(join(tmpdir(), 'bench-report-'));
afterAll(() => rmSync(folder, { recursive: true }));

function resultWith(changes: Partial<BenchmarkResult> = {}): BenchmarkResult {
  return {
    mix: 'put',
    clients: 4,
    connections: 1,
    rate: null,
    valueSize: 100,
    keys: 10,
    nodes: 3,
    readFrom: 'leader',
    machine: { cores: 2, model: 'a core', node: 'v24' },
    operations: 1_000,
    seconds: 1,
    throughput: 1_000,
    neverSent: 0,
    rolesChanged: false,
    latencyMs: { mean: 1, p50: 1, p90: 2, p99: 4, 'p99.9': 8, 'p99.99': 9, max: 10 },
    latenessMs: { p50: 0, p99: 0, max: 0 },
    errors: {},
    usage: [
      { node: 'n1', role: 'leader', coreShare: 0.5, microsPerOperation: 40, memoryBytes: 2 ** 27 },
      { node: 'n2', role: 'follower', coreShare: 0.2, microsPerOperation: 10, memoryBytes: null },
      { node: 'n3', role: 'follower', coreShare: null, microsPerOperation: 30, memoryBytes: null },
    ],
    slices: [],
    ...changes,
  };
}

describe('--compare', () => {
  it('reads a saved result, and refuses another load with all differences', () => {
    const file = join(folder, 'saved.json');
    writeFileSync(file, JSON.stringify(resultWith()));
    const saved = readBenchmarkBaseline(file);
    expect(saved).toEqual(resultWith());
    expect(() => assertSameBenchmarkLoad(resultWith({ throughput: 5 }), saved, file)).not.toThrow();
    expect(() =>
      assertSameBenchmarkLoad(resultWith({ rate: 50, clients: 8 }), saved, 'saved.json'),
    ).toThrow(
      'saved.json measured a different load: clients 8 instead of 4, rate 50 instead of unlimited',
    );
  });

  it.each(['{}', 'no json', '{"mix":"put"}'])(
    'refuses a file that is not a measurement: %s',
    (text) => {
      const file = join(folder, 'other.json');
      writeFileSync(file, text);
      expect(() => readBenchmarkBaseline(file)).toThrow('is not a measurement');
      expect(() => readBenchmarkBaseline(join(folder, 'absent.json'))).toThrow(
        'is not a measurement',
      );
    },
  );

  it('gives ratios, the processor time by role', () => {
    const now = resultWith({
      throughput: 1_500,
      latencyMs: { ...resultWith().latencyMs, p99: 2 },
      usage: [],
    });

    expect(computeBenchmarkRatios(now, resultWith())).toMatchObject({
      'operations/s': 1.5,
      'p99 ms': 0.5,
      'leader us/op': null,
    });

    const text = formatBenchmarkComparison(
      resultWith(),
      resultWith({ machine: { cores: 4, model: 'a core', node: 'v22' } }),
      'f',
    ).join('\n');

    expect(text).toMatch(/follower us\/op +20\.0 +20\.0 +1\.00 x/);
    expect(text).toContain(
      'note: the saved measurement ran on 4 x a core, Node v22, this one on 2 x a core, Node v24',
    );
  });
});

describe('the report', () => {
  it('reports the resource usage of the nodes and the delay of the load generator', () => {
    const tally = new BenchmarkRecorder(0, 1_000);
    tally.succeeded(10, 12);
    tally.wasNeverSent(20, 1_000, 3);
    const measured = tally.result(1_000);
    const text = formatBenchmarkReport(
      resultWith({ neverSent: 3, rate: 9, rolesChanged: true }),
      measured,
      true,
    ).join('\n');

    expect(text).toMatch(/n1 +leader +50\.0 % +40\.0 us +128 MiB/);
    expect(text).toMatch(/n3 +follower +- +30\.0 us +-/);
    expect(text).toContain('3 operations were never sent');
    expect(text).toContain('roles changed during the run');
    expect(measured.latency.count).toBe(4);
  });

  it('says how long failed operations took, which the latencies leave out', () => {
    const tally = new BenchmarkRecorder(0, 1_000);
    tally.failed(10, 9_010, new Error('no majority'));
    expect(
      formatBenchmarkReport(resultWith({ errors: { OTHER: 1 } }), tally.result(9_010), true).slice(
        -2,
      ),
    ).toEqual([
      '  OTHER 1',
      'Latencies exclude failed operations. The slowest failed after 9,000 ms: no majority',
    ]);
  });

  it('plots values over time from zero', () => {
    const slices = [0, 5, 10, 10].map((perSecond) => ({ perSecond, p99Ms: 1 }));
    expect(plotBenchmarkTimeline('x', slices, ({ perSecond }) => perSecond, true)).toEqual([
      'x, over time',
      '       10 |  ##',
      '          |  ##',
      '          | ###',
      '        0 | ###',
    ]);
  });
});

describe('UsageMeter', () => {
  it('divides the time of each process by the operations of the same span', async () => {
    const at = (
      uptimeMs: number,
      userMs: number,
      changes: Partial<MemberStatus> = {},
    ): ClusterStatus => {
      const status = {
        uptimeMs: asMillis(uptimeMs),
        processor: { userMs, systemMs: 10 },
        ...changes,
      };
      return { ...fakeClusterStatus(), nodes: [viewOf(fakeStatus(asNodeId('n1'), status))] };
    };

    let cluster = at(1_000, 100);
    const driver = { status: () => cluster, refresh: () => Promise.resolve() };
    const meter = new ResourceUsageMeter(driver);
    expect(meter.report()).toBeNull();
    await meter.poll(0);
    cluster = at(3_000, 1_100);
    await meter.poll(500);
    const report = meter.report();
    expect(report?.rows[0]).toMatchObject({
      node: 'n1',
      role: 'follower',
      coreShare: 0.5,
      memoryBytes: 50_000_000,
    });

    expect(report?.rows[1]).toMatchObject({ node: null, role: 'this client' });
    expect(report?.rolesChanged).toBe(false);
  });

  it('omits the share of a node that restarted or reports none, and notes changed roles', async () => {
    const views = [
      fakeStatus(asNodeId('n1'), {
        uptimeMs: asMillis(9_000),
        processor: { userMs: 500, systemMs: 0 },
      }),
    ];

    const driver = {
      status: () => ({ ...fakeClusterStatus(), nodes: views.map(viewOf) }),
      refresh: () => Promise.resolve(),
    };

    const meter = new ResourceUsageMeter(driver);
    await meter.poll(0);
    views[0] = fakeStatus(asNodeId('n1'), {
      role: 'leader',
      uptimeMs: asMillis(100),
      processor: { userMs: 90, systemMs: 0 },
    });

    await meter.poll(10);
    expect(meter.report()).toMatchObject({
      rolesChanged: true,
      rows: [{ coreShare: null, microsPerOperation: null }, {}],
    });
  });
});

function viewOf(status: MemberStatus): ClusterStatus['nodes'][number] {
  return { id: status.id, url: 'ws://x', pid: null, state: 'up', status, seenAt: 0 };
}
