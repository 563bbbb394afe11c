/**
 * `node test/routine/routine.ts [--megabytes N]` follows the manual's routine on three nodes of
 * real size, while a program writes. It fails if a write is lost or unknown, or if a node needs more
 * disk or memory than the manual says. Pauses depend on the machine, so they are only reported.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessageOf } from '../../src/base/cluster-error.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { pause } from '../../src/base/wait.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { readRangePages } from '../../src/client/reading/range-reader.ts';
import { installInterruptHandler } from '../../src/commands/terminal/interrupt.ts';
import { ACKED_PREFIX } from '../../src/lab/torture/operator/acked-writes.ts';
import { Operator } from '../../src/lab/torture/operator/operator.ts';
import { Site } from '../../src/lab/torture/operator/site.ts';
import { describeNodeUnreadiness } from '../../src/protocol/status/readiness.ts';
import { Peaks } from './peaks.ts';

const DEADLINE_MS = 120_000;
const WRITE_PAUSE_MS = 20;
/** The full data take four fifths of it, as in a cluster that has some room left. */
const QUOTA_MIB = 600;
const VALUE_BYTES = 10_000;
const BULK_WRITERS = 128;
const LAST_VERSION = 3;

const { values } = parseArgs({ options: { megabytes: { type: 'string', default: '500' } } });
const megabytes = Number(values.megabytes);
assert(Number.isInteger(megabytes) && megabytes > 0 && megabytes <= 500, '--megabytes is 1 to 500');
const keys = (megabytes * 1e6) / VALUE_BYTES;

const root = mkdtempSync(join(tmpdir(), 'raftkv-routine-'));
const interrupt = installInterruptHandler();
const site = new Site(root, () => {}, interrupt.signal);
const op = new Operator(site, createSeededRandom(1), interrupt.signal);
const failedWrites: string[] = [];
let longestWriteMs = 0;

const connect = (): ClusterClient => op.programs.connect({ defaultDeadlineMs: DEADLINE_MS });
const documentOf = (key: string, version: number): string =>
  `${key} ${version} `.padEnd(VALUE_BYTES, 'x');

async function run(line: string): Promise<string> {
  const { exit, text } = await site.run(line);
  assert.equal(exit, 0, `${line} fails: ${text}`);
  return text;
}

async function step(name: string, work: () => Promise<void>): Promise<void> {
  const startedAt = performance.now();
  longestWriteMs = 0;
  await work();
  site.assertNoCrash();
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(0);
  console.log(`${name}: ${seconds} s, longest write ${longestWriteMs.toFixed(0)} ms`);
}

async function awaitReady(id: string): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    const status = await op.status(id);
    return describeNodeUnreadiness(status) === null && status.configuration.learners.length === 0;
  };
  await op.until(`${id} does not become ready`, isReady, DEADLINE_MS);
}

async function keepWriting(signal: AbortSignal): Promise<void> {
  const client = connect();
  for (let count = 1; !signal.aborted; count += 1) {
    const key = `${ACKED_PREFIX}routine/${count}`;
    const startedAt = performance.now();
    await client.put(key, '', { signal: interrupt.signal }).then(
      (written) => op.programs.ackedWrites.add(null, { ...written, key, cluster: '' }),
      (error: unknown) => failedWrites.push(`${key}: ${errorMessageOf(error)}`),
    );
    longestWriteMs = Math.max(longestWriteMs, performance.now() - startedAt);
    await pause(WRITE_PAUSE_MS, signal);
  }
  client.close();
}

async function createCluster(): Promise<void> {
  const nodes: string[] = [];
  while (nodes.length < 3) nodes.push(`--node ${op.newName()}=${await site.newAddress()}`);
  await run(`init ${nodes.join(' ')} --quota ${QUOTA_MIB}MiB --out prod`);
  for (const id of op.members) site.install(id);
  await op.settle();
}

async function writeDocuments(version: number): Promise<void> {
  const client = connect();
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < keys) {
      const key = `doc/${next}`;
      next += 1;
      await client.put(key, documentOf(key, version), { signal: interrupt.signal });
    }
  };
  await Promise.all(Array.from({ length: BULK_WRITERS }, write)).finally(() => client.close());
}

async function backUp(): Promise<void> {
  await run('backup all.backup --cluster ./prod');
  const saved = JSON.parse(await run('backup --verify all.backup --json'));
  assert(saved.keys > keys, `the backup has only ${saved.keys} keys`);
}

/** The leader comes last, so that it must hand over beside a node that has just restarted. */
async function restartEachNode(): Promise<void> {
  const { leader } = await op.until('n1 does not answer', () => op.status('n1'));
  for (const id of op.members.toSorted((a, b) => Number(a === leader) - Number(b === leader))) {
    await run(`can-stop ${id} --wait 2m --cluster ./prod`);
    await site.stop([id], 'SIGTERM');
    site.start(id);
  }
  for (const id of op.members) await awaitReady(id);
}

async function replaceMember(): Promise<void> {
  await site.stop(['n3'], 'SIGKILL');
  await run('member remove n3 --yes --cluster ./prod');
  const id = op.newName();
  await run(`member add ${id}=${await site.newAddress()} --yes --cluster ./prod`);
  site.install(id);
  await awaitReady(id);
}

async function checkWrites(): Promise<void> {
  await op.check();
  const client = connect();
  let current = 0;
  try {
    for await (const { kvs } of readRangePages(client, { prefix: 'doc/' }, { signal: op.signal })) {
      current += kvs.filter(({ key, value }) => value === documentOf(key, LAST_VERSION)).length;
    }
  } finally {
    client.close();
  }
  assert.equal(current, keys, 'every document has its last value');
}

async function followRoutine(): Promise<void> {
  await createCluster();
  const peaks = new Peaks();
  const end = new AbortController();
  const background = Promise.all([keepWriting(end.signal), peaks.sample(op, end.signal)]);
  try {
    await step(`write ${megabytes} MB`, () => writeDocuments(1));
    for (let version = 2; version <= LAST_VERSION; version += 1) {
      await step('overwrite everything', () => writeDocuments(version));
    }
    await step('back up', backUp);
    await step('restart each node', restartEachNode);
    await step('replace a member', replaceMember);
  } finally {
    end.abort();
    await background;
  }

  const verdicts = peaks.judge(QUOTA_MIB * 2 ** 20);
  for (const { text } of verdicts) console.log(text);
  await checkWrites();
  assert.deepEqual(failedWrites, [], 'no write fails or has an unknown outcome');
  assert.deepEqual(
    verdicts.filter(({ holds }) => !holds),
    [],
    "the nodes stay within the manual's bounds",
  );
  console.log(
    `No write is lost or unknown, of ${op.programs.ackedWrites.size} beside the routine.`,
  );
}

try {
  await followRoutine();
} catch (error) {
  console.error(`The data and the logs of the nodes stay in ${root}.`);
  throw error;
} finally {
  await op.close();
  interrupt.done();
}
rmSync(root, { recursive: true });
