/**
 * A summary of the committed history on a disk, which outlives the compaction of the log
 * (docs/decisions/0017-one-disk.md).
 *
 * It has one span for each recent term. Each span is a fact about the history by itself, so a
 * lineage with gaps knows less, but nothing false. Two copies of a cluster may reach the same term
 * at the same index, so a span also has a name: a checksum of the first entry after the leader's
 * no-op, which includes the time of that entry.
 */
import { crc32 } from 'node:zlib';
import { asLogIndex, type LogIndex, type Term } from '../../../base/brand.ts';
import type { Span } from '../../../protocol/calls/lineage-schema.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';

/** Limits the size of the handshake. Only terms with a committed entry count. */
export const MAX_SPANS = 32;

/** The oldest term comes first. */
export type Lineage = readonly Span[];

export interface CommittedLog {
  readonly compactedIndex: LogIndex;
  readonly commitIndex: LogIndex;
  termAt(index: LogIndex): Term | null;
  entries(from: LogIndex, limit: number): readonly LogEntry[];
}

export const lastIndexOf = (lineage: Lineage): number => lineage.at(-1)?.[2] ?? 0;

/** Whether no log can contain both. */
export function areInConflict(own: Lineage, other: Lineage = []): boolean {
  return own.some(([term, first, last, name]) =>
    other.some(([otherTerm, otherFirst, otherLast, otherName]) => {
      if (term === otherTerm) return name !== null && otherName !== null && name !== otherName;
      return term < otherTerm ? last >= otherFirst : otherLast >= first;
    }),
  );
}

export function cutAfter(lineage: Lineage, index: number): Lineage {
  return lineage
    .filter(([, first]) => first <= index)
    .map(([term, first, last, name]) => [
      term,
      first,
      Math.min(last, index),
      first < index ? name : null,
    ]);
}

/** Joins two lineages of one history. */
export function merge(own: Lineage, other: Lineage): Lineage {
  const spans = new Map<number, Span>();
  for (const span of [...own, ...other]) {
    const [term, first, last, name] = span;
    const [, knownFirst, knownLast, knownName] = spans.get(term) ?? span;
    spans.set(term, [
      term,
      Math.min(first, knownFirst),
      Math.max(last, knownLast),
      knownName ?? name,
    ]);
  }

  return [...spans.values()].sort(([one], [another]) => one - another).slice(-MAX_SPANS);
}

/**
 * Adds what the log has committed. If the two disagree, files of different folders were mixed, and
 * the log is right.
 */
export function extend(known: Lineage, log: CommittedLog): Lineage {
  const read = readSpans(log);
  return merge(areInConflict(known, read) ? [] : known, read).map((span, place, spans) => {
    const [term, first, last, name] = span;
    const beginsTerm = first === lastIndexOf(spans.slice(0, place)) + 1;
    const isReadable = first >= log.compactedIndex && first < Math.min(last, log.commitIndex);
    const [entry] =
      name === null && beginsTerm && isReadable ? log.entries(asLogIndex(first + 1), 1) : [];
    return entry === undefined
      ? span
      : [term, first, last, crc32(entry.data, crc32(`${entry.index} ${entry.time}`))];
  });
}

function readSpans(log: CommittedLog): Lineage {
  const oldest = Math.max(1, log.compactedIndex);
  const spans: Span[] = [];
  for (let last: number = log.commitIndex; last >= oldest && spans.length < MAX_SPANS;) {
    const term = log.termAt(asLogIndex(last)) ?? 0;
    let first = last;
    for (let low = oldest; low < first;) {
      const middle = Math.floor((low + first) / 2);
      if (log.termAt(asLogIndex(middle)) === term) first = middle;
      else low = middle + 1;
    }
    spans.unshift([term, first, last, null]);
    last = first - 1;
  }

  return spans;
}
