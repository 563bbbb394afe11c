/** Loads the details of one key while it is displayed: its history, and its value on each node. One request at a time. */

import type { NodeId } from '../../base/brand.ts';
import type { KeyHistoryWithOptionalOrigins } from '../../client/kv-client.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { classifyTerminalSize } from '../drawing/layout.ts';
import { canReadKeysAtShownMoment, findRevisionsAtDisplayedMoment } from './key-moment.ts';
import type { ConsoleStoredKeyDetailState, RecordedNodeRevisions } from './loaded-key.ts';
import type { ConsoleUpdateMessage, ConsoleUpdateResult } from './messages.ts';
import type { ConsoleState } from './state.ts';

export type ReplicaKeyStatus = 'same' | 'behind' | 'ahead' | 'differs' | 'silent';

export interface ReplicaKeyComparison {
  readonly node: NodeId;
  readonly verdict: ReplicaKeyStatus;
  readonly text: string;
  /** The version of the key that this node has, if it differs from the newest version; null otherwise. */
  readonly other: KeyValue | null;
}

const RELOAD_MS = 1_000;
/** Interval in milliseconds at which the details of a displayed key are reloaded from clusters that are polled. */
const POLLED_RELOAD_MS = 5_000;

/**
 * Returns the key whose details the console shows: the opened key, or on a large screen the key under the cursor; null if there
 * is none.
 */
function lookedAt({ overlay, view, size, keys }: ConsoleState): string | null {
  if (overlay?.type === 'value') return overlay.key;
  if (view !== 'keys' || classifyTerminalSize(size) !== 'L') return null;
  return keys.rows[keys.cursor - keys.first]?.key ?? null;
}

export function requestConsoleStoredKeyDetail(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { detail, nextId } = state;
  const key = lookedAt(state);
  if (key === null || !canReadKeysAtShownMoment(state) || (detail !== null && detail.loading !== null))
    return { state, effects: [] };
  const moment = findRevisionsAtDisplayedMoment(state);
  const known = findConsoleStoredKeyDetail(state, key);
  if (known !== null && !isOld(known, state)) return { state, effects: [] };
  const fresh = { key, at: moment, loadedAt: null, history: null, problem: null, answers: new Map() };
  const asking: ConsoleStoredKeyDetailState = { ...(known ?? fresh), loading: nextId };
  return {
    state: { ...state, nextId: nextId + 1, detail: asking },
    effects: [{ type: 'load-key', id: nextId, key, at: moment }],
  };
}

function isSameMoment(a: RecordedNodeRevisions | null, b: RecordedNodeRevisions | null): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Returns the loaded details of a key at the moment that the console displays; null if none are loaded. */
export function findConsoleStoredKeyDetail(state: ConsoleState, key: string): ConsoleStoredKeyDetailState | null {
  const { detail } = state;
  return detail?.key === key && isSameMoment(detail.at, findRevisionsAtDisplayedMoment(state)) ? detail : null;
}

/**
 * Whether the loaded details of a key must be loaded again: the store has newer changes, or a node has not answered or lags
 * behind. Details of a past moment never change.
 */
function isOld({ at, loadedAt, history, answers }: ConsoleStoredKeyDetailState, { now, status: cluster }: ConsoleState): boolean {
  if (at !== null) return loadedAt === null;
  const reloadMs = cluster.polling === undefined ? RELOAD_MS : POLLED_RELOAD_MS;
  if (loadedAt === null || now - loadedAt < reloadMs) return loadedAt === null;
  const seen = history?.revision ?? 0;
  if (cluster.nodes.some(({ status }) => (status?.revision ?? 0) > seen)) return true;
  return [...answers.values()].some((answer) => 'problem' in answer || answer.revision < seen);
}

export function applyStoredKeyDetailToConsole(
  state: ConsoleState,
  { id, history, problem, answers }: ConsoleUpdateMessage & { type: 'key-detail' },
): ConsoleState {
  const { detail, now } = state;
  if (detail?.loading !== id) return state;
  return { ...state, detail: { ...detail, loading: null, loadedAt: now, history, problem, answers } };
}

/** Compares the version of a key that each node has with the newest known version. */
export function compareKeyReplicas({ history, answers }: ConsoleStoredKeyDetailState): readonly ReplicaKeyComparison[] {
  const newest = newestOf(history, answers);
  return [...answers].map(([node, answer]): ReplicaKeyComparison => {
    if ('problem' in answer) return { node, verdict: 'silent', text: answer.problem, other: null };
    const { kv, revision } = answer;
    const has = kv === null ? 'not there' : `rev ${kv.modRevision}  v${kv.version}`;
    if (isSame(kv, newest.kv)) return { node, verdict: 'same', text: has, other: null };
    if (revision < newest.changedAt)
      return { node, verdict: 'behind', text: `${has}  has applied up to rev ${revision}`, other: kv };
    const ahead = revision > newest.seenAt;
    return { node, verdict: ahead ? 'ahead' : 'differs', text: has, other: kv };
  });
}

interface Newest {
  readonly kv: KeyValue | null;
  /**
   * Revision of the key's last change. If the key has no change left in the history, the oldest revision that can still be read.
   */
  readonly changedAt: number;
  /** Revision of the store when the newest version of the key was read. */
  readonly seenAt: number;
}

function newestOf(history: KeyHistoryWithOptionalOrigins | null, answers: ConsoleStoredKeyDetailState['answers']): Newest {
  if (history !== null) {
    const version = history.versions[0];
    return {
      kv: version?.type === 'put' ? version.kv : null,
      changedAt: version?.revision ?? history.compactedBelow,
      seenAt: history.revision,
    };
  }
  let newest: Newest = { kv: null, changedAt: 0, seenAt: 0 };
  for (const answer of answers.values()) {
    if ('problem' in answer || answer.revision < newest.seenAt) continue;
    newest = { kv: answer.kv, changedAt: answer.kv?.modRevision ?? answer.revision, seenAt: answer.revision };
  }
  return newest;
}

function isSame(a: KeyValue | null, b: KeyValue | null): boolean {
  return a === null || b === null ? a === b : a.modRevision === b.modRevision && a.version === b.version && a.value === b.value;
}
