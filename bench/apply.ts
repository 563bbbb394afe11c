/**
 * What one committed put of 256 bytes costs the state machine, and how much of it is the state
 * hash. Run with:
 *
 *     npm run bench -- apply
 */
import { asLogIndex, asRevision } from '../src/base/brand.ts';
import { StateHashSum } from '../src/base/state-hash.ts';
import { encodeKvCommand } from '../src/store/kv/command-text.ts';
import { KvMachine } from '../src/store/kv/machine.ts';
import { hashClientSession, hashKeyValue, hashSessionReply } from '../src/store/kv/state-parts.ts';
import { argumentsOf } from './arguments.ts';
import { median, record } from './samples.ts';

argumentsOf(import.meta.filename, {});

const PUTS = 200_000;
const KEYS = 20_000;
const ROUNDS = 7;
const VALUE = 'v'.repeat(248);

const keyAt = (at: number): string => `user:${String((at * 7_919) % KEYS).padStart(11, '0')}`;
const valueAt = (at: number): string => `${VALUE}${String(at).padStart(8, '0')}`;

/** Nanoseconds of processor time for each of `PUTS` runs: the fastest and the middle round. */
function time(what: string, prepare: () => (at: number) => void): string {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const run = prepare();
    const before = process.cpuUsage();
    for (let at = 0; at < PUTS; at += 1) run(at);
    const { user, system } = process.cpuUsage(before);
    return ((user + system) * 1e3) / PUTS;
  });
  record(what, rounds, 'ns');
  return `${Math.round(Math.min(...rounds))} (fastest) to ${Math.round(median(rounds))} ns (median)`;
}

const texts = Array.from({ length: PUTS }, (_, at) => {
  const request = { session: 1, sequence: at + 1, acknowledged: at };
  // Through JSON, as an entry comes from the wire or the disk: one flat string.
  return JSON.parse(
    JSON.stringify(encodeKvCommand({ type: 'put', key: keyAt(at), value: valueAt(at), request })),
  ) as string;
});
const kvs = texts.map((text, at) => ({
  key: keyAt(at),
  value: text.slice(-256),
  createRevision: asRevision(1),
  modRevision: asRevision(at + 1),
  version: 1,
}));

console.log(
  `apply, the hash included: ${time('applying a put, with the state hash', () => {
    const machine = new KvMachine();
    machine.apply(asLogIndex(1), 'o');
    return (at) => machine.apply(asLogIndex(at + 2), texts[at] ?? '');
  })}`,
);
console.log(
  `the hash of a put over another, with session and reply: ${time('the state hash of a put', () => {
    const sum = new StateHashSum();
    return (at) => {
      const kv = kvs[at];
      const before = kvs[at < KEYS ? at : at - KEYS];
      if (kv === undefined || before === undefined) return;
      sum.remove(hashKeyValue(before));
      sum.add(hashKeyValue(kv));
      sum.remove(hashClientSession(1, at, at));
      sum.add(hashClientSession(1, at + 1, at + 1));
      sum.remove(hashSessionReply(1, at, { type: 'put', revision: kv.modRevision }));
      sum.add(hashSessionReply(1, at + 1, { type: 'put', revision: kv.modRevision }));
    };
  })}`,
);
