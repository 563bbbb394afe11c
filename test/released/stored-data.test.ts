/** A failure here means that users could not open their data. Never record a sample again. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asLogIndex } from '../../src/base/brand.ts';
import { createAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { ClusterConfig } from '../../src/hosting/local/folder/file-schemas.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { encodeBatch, isBatch, splitBatch } from '../../src/store/kv/batch-text.ts';
import { decodeKvCommand, encodeKvCommand } from '../../src/store/kv/command-text.ts';
import type { EtcdComparison, EtcdStep, KvCommand } from '../../src/store/kv/commands.ts';
import { NodeConfig } from '../../src/store/node/config/config.ts';
import type { DataDirectoryInspection } from '../../src/store/offline/inspection.ts';
import { replayLog } from '../../src/store/offline/recovery/folder-facts.ts';
import { readStoppedNodeData } from '../../src/store/offline/stopped-node.ts';
import { STORED_FORMAT } from '../../src/store/storage/format-mark.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import type { ExpectedData } from './record-data.ts';
import { listSamples, readSample, unpackFiles } from './sample.ts';
import { type Exchange, openWire, type Wire } from './wire.ts';

const ADVICE = 'Users have this data. Fix the code that reads it, and keep the sample';

type Kind = KvCommand['type'] | EtcdStep['type'] | EtcdComparison['target' | 'result'];

/** The type checker adds each new kind here, and the newest sample must then have it. */
const KINDS: Record<Kind, true> = {
  'open-session': true,
  put: true,
  delete: true,
  cas: true,
  transaction: true,
  'etcd-transaction': true,
  'grant-lease': true,
  'revoke-lease': true,
  compact: true,
  expire: true,
  'put-all': true,
  'raise-level': true,
  range: true,
  nested: true,
  value: true,
  version: true,
  'create-revision': true,
  'mod-revision': true,
  lease: true,
  'public-lease': true,
  equal: true,
  'not-equal': true,
  greater: true,
  less: true,
};

function open(name: string) {
  const sample = readSample<ExpectedData>(name);
  const folder = unpackFiles(sample);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return { folder, ...sample.expected };
}

function entriesAfterSnapshot({ entries, snapshot }: DataDirectoryInspection): string[] {
  const from = snapshot?.snapshot.last.index ?? 0;
  return [...entries]
    .filter(({ index, kind }) => index > from && kind === 'command')
    .map(({ data }) => data);
}

/** Starts the sample's node with new tokens, on a free port and without etcd's API. */
async function startNodeOf(folder: string): Promise<Wire> {
  const token = createAccessToken();
  for (const role of ['client', 'admin', 'peer']) {
    const content = role === 'client' ? token : createAccessToken();
    writeFileSync(join(folder, `${role}.token`), content, { mode: 0o600 });
  }

  const file = join(folder, 'n1/node.json');
  const { etcdApi: _, ...stored } = JSON.parse(readFileSync(file, 'utf8'));
  const [port] = await findFreePorts(1);
  writeFileSync(file, JSON.stringify({ ...stored, listen: { host: '127.0.0.1', port } }));

  const node = await startEmbeddedNode(file, join(folder, 'node.log'));
  onTestFinished(() => node.stop());
  const wire = await openWire(`ws://127.0.0.1:${node.port}`, token.trim());
  onTestFinished(() => wire[Symbol.dispose]());

  await expect.poll(() => wire.call('kv.get', { key: 'any' }), { interval: 5 }).toBeDefined();
  return wire;
}

async function expectSameResults(wire: Wire, exchanges: readonly Exchange[]): Promise<void> {
  const repeated = exchanges.map(async ({ method, params }) => ({
    method,
    params,
    result: await wire.call(method, params).catch((error: Error) => error.message),
  }));
  expect(await Promise.all(repeated), ADVICE).toMatchObject(exchanges);
}

/** A reply may name the log entry that has answered it, which is another one for a repetition. */
function withoutEntry(write: Exchange): Exchange {
  const { index: _index, term: _term, ...result } = write.result as Record<string, unknown>;
  return { ...write, result };
}

describe.each(listSamples('format'))('the data folder %s', (name) => {
  it('serves the same keys, versions, leases and sessions', async () => {
    const { folder, reads, writes } = open(name);
    const wire = await startNodeOf(folder);

    await expectSameResults(wire, reads);
    await expectSameResults(wire, writes.map(withoutEntry));
    await expectSameResults(wire, reads);
  });

  // The log alone would give the same store, so a snapshot that is passed over would go unnoticed.
  it('has an intact snapshot and log, with the hash that its release computed', async () => {
    const { folder, checkpoint } = open(name);
    const found = await readStoppedNodeData(join(folder, 'n1'));

    expect(found, ADVICE).toMatchObject({ isWhole: true, damage: [], tornBytes: 0 });
    expect(found.snapshot?.snapshot.last.index ?? 0, ADVICE).toBeGreaterThan(0);
    expect(found.hardState).toMatchObject({ term: found.last.term, votedFor: 'n1' });
    const machine = await replayLog(found, asLogIndex(checkpoint.index));
    expect(machine.hash(), ADVICE).toBe(checkpoint.hash);
  });

  it('has entries that are still written in the same way, as older nodes need', async () => {
    const entries = entriesAfterSnapshot(await readStoppedNodeData(join(open(name).folder, 'n1')));
    const writeAgain = (text: string): string => {
      const command = decodeKvCommand(text);
      return command === null ? 'unreadable' : encodeKvCommand(command);
    };

    const written = entries.map((entry) =>
      isBatch(entry) ? encodeBatch(splitBatch(entry).map(writeAgain)) : writeAgain(entry),
    );
    expect(written, ADVICE).toEqual(entries);
  });

  it('has a valid cluster.json and node.json', () => {
    const { folder } = open(name);
    const read = (path: string): object => JSON.parse(readFileSync(join(folder, path), 'utf8'));

    expect(ClusterConfig.parse(read('cluster.json'))).toMatchObject(read('cluster.json'));
    expect(NodeConfig.parse(read('n1/node.json'))).toMatchObject(read('n1/node.json'));
  });
});

describe('the samples', () => {
  it('cover each stored format', () => {
    const formats = Array.from({ length: STORED_FORMAT }, (_, at) => `format-${at + 1}`);
    expect(listSamples('format')).toEqual(formats.toSorted());
  });

  it('cover each kind of command, step and comparison', async () => {
    const { folder } = open(`format-${STORED_FORMAT}`);
    const texts = entriesAfterSnapshot(await readStoppedNodeData(join(folder, 'n1'))).flatMap(
      splitBatch,
    );
    const letters = texts.map((text) => text[0]);
    const decoded = JSON.stringify(texts.map(decodeKvCommand));
    const kinds = decoded.match(/(?<="(type|target|result)":")[^"]+/g) ?? [];
    // The level rises at the beginning of the log, which the snapshot covers.
    const sampled = new Set([...letters, ...kinds, 'raise-level', 'l']);

    // The cases of the encoder and the decoder also have the kinds that share a type.
    const codec = readFileSync(new URL('../../src/store/kv/command-text.ts', import.meta.url));
    const cases = String(codec).match(/(?<=case ')[^']+/g) ?? [];

    expect(cases).toContain('u');
    expect([...Object.keys(KINDS), ...cases].filter((kind) => !sampled.has(kind))).toEqual([]);
  });
});
