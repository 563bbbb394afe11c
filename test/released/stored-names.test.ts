/** Names that the samples do not check. Releases store or send them, so never change a text here. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { encodeChecked, readLineage, readOwnDisk } from '../../src/store/node/data/disk-files.ts';
import { realFiles } from '../../src/store/node/data/file-reader.ts';
import { readRecoveryRecord } from '../../src/store/node/recovery/record.ts';
import {
  decodeConfiguration,
  encodeConfiguration,
} from '../../src/store/raft/log/membership-history.ts';
import { SUPPORTED_RAFT_FEATURES } from '../../src/store/raft/members/features.ts';
import { readSample, unpackFiles } from './sample.ts';

const ADVICE = 'Released nodes use these names. Restore them in src/';

function unpackData(): string {
  const folder = unpackFiles(readSample('format-6'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'n1/data');
}

it('keeps the fields of a configuration entry', () => {
  const text =
    '{"voters":["n1"],"outgoing":["n2"],"learners":["n3"],"joining":["n3"],"addresses":{"n3":"ws://n3"},"removed":["n4"]}';
  const configuration = decodeConfiguration(text);

  expect(configuration, ADVICE).toEqual(JSON.parse(text));
  expect(configuration && encodeConfiguration(configuration), ADVICE).toBe(text);
});

it('keeps the names of features', () => {
  const released = ['members', 'transactions', 'wide', 'etcd', 'history', 'batches', 'any-keys'];
  expect(SUPPORTED_RAFT_FEATURES.slice(0, released.length), ADVICE).toEqual(released);
});

it('reads disk.json and peer-disks.json', () => {
  const data = unpackData();
  const read = (name: string) => JSON.parse(readFileSync(join(data, name), 'utf8'));
  const { history, life } = read('disk.json');

  expect(readOwnDisk(realFiles, data), ADVICE).toMatchObject({ history, life });
  expect(readLineage(realFiles, data), ADVICE).toEqual(read('peer-disks.json').lineage);
});

it('reads recovery.json', () => {
  const dataDir = unpackData();
  const config = JSON.parse(readFileSync(join(dataDir, '../node.json'), 'utf8'));
  const record = { configuredId: config.clusterId, keptIn: 'old', steps: ['set-aside', 'install'] };
  writeFileSync(join(dataDir, 'recovery.json'), encodeChecked(record));

  expect(readRecoveryRecord(realFiles, { config, dataDir }), ADVICE).toEqual(record);
});
