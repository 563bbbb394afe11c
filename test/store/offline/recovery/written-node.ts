/** Data folders of nodes with logs that a test makes up. */
import { mkdirSync } from 'node:fs';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import { nodeFsDisk } from '../../../../src/store/storage/node-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../../src/store/storage/open-log-store.ts';

export const CLUSTER_ID = '0123456789abcdef'.repeat(2);

/** Entry `i` puts `k<i>`, at second `i`. */
export const entriesOf = (terms: readonly number[]): readonly LogEntry[] =>
  terms.map((term, i) => ({
    index: asLogIndex(i + 1),
    term: asTerm(term),
    time: asWallClockTime(1_000 * (i + 1)),
    kind: 'command',
    data: encodeKvCommand({
      type: 'put',
      key: `k${i + 1}`,
      value: `of term ${term}`,
      request: null,
    }),
  }));

const openNode = (dir: string, id: string): Promise<OpenedRaftLogStore> =>
  new Promise((resolve, reject) => {
    openRaftLogStore(
      { disk: nodeFsDisk, dir, clusterId: CLUSTER_ID, nodeId: asNodeId(id), alone: false },
      (error, opened) => (error === null ? resolve(opened) : reject(error)),
    );
  });

/** Changes the folder as a start does. A damaged log is cut off, and its repair begins. */
export async function startAndStopNode(dir: string, id: string): Promise<void> {
  const { store } = await openNode(dir, id);
  await new Promise<void>((resolve) => store.close(() => resolve()));
}

/** A log whose entries have these terms; the first half is known to be committed. */
export async function writeNode(
  dir: string,
  id: string,
  terms: readonly number[],
  entries = entriesOf(terms),
): Promise<void> {
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const { store } = await openNode(dir, id);
  const hardState = { term: asTerm(terms.at(-1) ?? 0), votedFor: null, repairFrom: null };
  for (const entry of entries) {
    const commit = asLogIndex(Math.min(entry.index - 1, Math.floor(terms.length / 2)));
    await new Promise<void>((resolve, reject) => {
      store.append(
        { hardState: entry.index === 1 ? hardState : null, entries: [entry], commit },
        (error) => (error === null ? resolve() : reject(error)),
      );
    });
  }

  await new Promise<void>((resolve) => store.close(() => resolve()));
}
