/**
 * Gives a node that does not run other data than it had: its newest snapshot holds a value that was
 * never written.
 */
import { asNodeId } from '../../src/base/brand.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import type { ClusterConfig } from '../../src/hosting/local/folder/file-schemas.ts';
import { decodeKvCommand, encodeKvCommand } from '../../src/store/kv/command-text.ts';
import { KvMachine } from '../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../src/store/kv/snapshot.ts';
import { nodeFsDisk } from '../../src/store/storage/node-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../src/store/storage/open-log-store.ts';

/**
 * The puts of `key` in its log write `value` instead. Everything else is as it was, revisions
 * included.
 */
export async function writeOtherData(
  dir: string,
  file: ClusterConfig,
  id: string,
  key: string,
  value: string,
): Promise<void> {
  const { store, snapshots, recovered } = await open(dir, file, id);
  const { commitHint, entries, snapshot } = recovered;
  const machine = snapshot?.machine ?? new KvMachine();
  const applied = [...entries].filter(
    ({ index }) => index > (snapshot?.snapshot.last.index ?? 0) && index <= commitHint,
  );

  for (const entry of applied) {
    if (entry.kind !== 'command') continue;
    const command = decodeKvCommand(entry.data);
    const isMeant = command?.type === 'put' && command.key === key;
    machine.apply(
      entry.index,
      isMeant ? encodeKvCommand({ ...command, value }) : entry.data,
      entry.time,
    );
  }

  const last = applied.at(-1);
  if (last === undefined || machine.get(key)?.value !== value) {
    throw new Error(`${key} was not written since the last snapshot`);
  }

  const configuration = {
    voters: file.nodes.map((node) => asNodeId(node.id)),
    outgoing: [],
    learners: [],
  };

  const head = { last: { index: last.index, term: last.term }, time: last.time, configuration };
  await new Promise<void>((resolve, reject) => {
    snapshots.write(head, createSnapshotChunkSource(machine, 65_536), (error, _) =>
      error === null ? resolve() : reject(error),
    );
  });

  await new Promise<void>((resolve) => store.close(() => resolve()));
}

function open(dir: string, { clusterId }: ClusterConfig, id: string): Promise<OpenedRaftLogStore> {
  const options = {
    disk: nodeFsDisk,
    dir: clusterFilePaths.data(dir, id),
    clusterId,
    nodeId: asNodeId(id),
    alone: false,
  };

  return new Promise((resolve, reject) => {
    openRaftLogStore(options, (error, opened) =>
      error === null ? resolve(opened) : reject(error),
    );
  });
}
