import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../src/base/brand.ts';
import { ClusterRecording } from '../../../src/cluster/recording/recording.ts';
import { parseClusterRecording } from '../../../src/cluster/recording/recording-file.ts';
import { MessageLog, rowsAt, type TraceRow } from '../../../src/cluster/trace/message-log.ts';
import { explainOutcome, outcomeOf } from '../../../src/explain/why-message.ts';
import type { TracedMessage, TraceRecord } from '../../../src/protocol/status/trace.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

const message = (kind: string, fields: TracedMessage['fields'] = {}): TracedMessage => ({
  kind,
  from: asNodeId('n1'),
  to: asNodeId('n2'),
  fields: { term: 1, ...fields },
});
const receiver = {
  role: 'follower',
  term: asTerm(1),
  votedFor: null,
  lastIndex: asLogIndex(0),
  lastTerm: asTerm(0),
  commitIndex: asLogIndex(0),
};
const stamp = (time: number, traced: TracedMessage) => ({
  time,
  message: traced,
  isElection: traced.kind.includes('vote'),
});
const sent = (time: number, traced: TracedMessage): TraceRecord => ({
  type: 'sent',
  ...stamp(time, traced),
});
const received = (time: number, traced: TracedMessage, verdict = 'granted'): TraceRecord => ({
  type: 'received',
  ...stamp(time, traced),
  verdict,
  receiver,
});
const told = (rows: readonly TraceRow[]): readonly string[] =>
  rows.map((row) =>
    row.type !== 'message'
      ? row.type
      : `${row.message.kind} ${row.sent?.time} ${outcomeOf(row).word}`,
  );

function logOf(...records: readonly TraceRecord[]): MessageLog {
  const log = new MessageLog();
  for (const record of records) log.add(record);
  return log;
}

describe('the message log', () => {
  const vote = message('vote');

  it('pairs the two ends in either order, and an equal message with the closest', () => {
    expect(told(logOf(received(2, vote), sent(1, vote)).trace.rows)).toEqual(['vote 1 granted']);
    expect(told(logOf(sent(1, vote), sent(700, vote), received(701, vote)).trace.rows)).toEqual([
      'vote 1 sent',
      'vote 700 granted',
    ]);
    expect(told(logOf(sent(1, vote), received(2, vote), received(3, vote)).trace.rows)).toEqual([
      'vote 1 granted',
      'vote undefined granted',
    ]);
  });

  it('is bounded, and neither load nor pre-votes evict an election', () => {
    const log = logOf(sent(0, message('pre-vote')), sent(0, vote));
    for (let i = 1; i <= 6_000; i += 1) {
      for (const kind of ['append', 'heartbeat', 'pre-vote']) {
        log.add(sent(i, message(kind, { prevLogIndex: i })));
      }
    }
    expect(log.trace.rows.length).toBeLessThan(5_600);
    expect(told(log.trace.rows.slice(0, 2))).toEqual(['pre-vote 0 sent', 'vote 0 sent']);
  });

  it('does not count a message as left out that its receiver reported', () => {
    const log = logOf(received(1, message('append'), 'appended'));
    log.omit(3);
    expect(log.trace.omitted).toBe(2);
  });

  it('shows a message as in flight at a moment before its end', () => {
    const { rows } = logOf(sent(10, vote), received(20, vote)).trace;
    expect([5, 15, 25].map((time) => told(rowsAt(rows, time)))).toEqual([
      [],
      ['vote 10 sent'],
      ['vote 10 granted'],
    ]);
  });

  it('is part of a recording', () => {
    const log = logOf(
      ...Array.from({ length: 400 }, (_, i) => [
        sent(2 * i, vote),
        received(2 * i + 1, vote),
      ]).flat(),
    );

    log.omit(7);
    const recording = new ClusterRecording();
    recording.append(fakeClusterStatus(), [], 0, 1_000);
    recording.messages = log.trace;
    const text = ['{"raftkvRecording":1,"cluster":"c","saved":0}', ...recording.lines(), ''].join(
      '\n',
    );

    expect(parseClusterRecording(text).messages).toEqual(log.trace);
  });

  it('shows a verdict of a later release as it is', () => {
    const [row] = logOf(received(1, vote, 'constructor')).trace.rows;
    expect(row?.type === 'message' && explainOutcome(row)).toBe('n2 reports: constructor.');
  });
});
