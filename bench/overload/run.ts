/**
 * What becomes of a cluster that is asked for ten times what it can do, of a leader whose follower
 * stands still, and of a node whose watchers never read. Run with:
 *
 *     npm run bench -- overload [--seconds 8] [--connections 16] [--times 10]
 *       [--only window,overload,follower,deaf]
 *
 * `window`: the senders keep the protocol's window of calls, as the client library does.
 * `overload`: only TCP holds them back. A fresh local cluster of three nodes in a folder of its own
 * for temporary files. Linux. Exit code 3 when a bound does not hold.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { asNodeId } from '../../src/base/brand.ts';
import { LIMITS } from '../../src/base/limits.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import {
  findNodeProcess,
  pauseNode,
  resumeNode,
} from '../../src/hosting/local/processes/processes.ts';
import { dialWebSocket } from '../../src/protocol/connection/connect.ts';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { BROKEN_BOUND_EXIT_CODE, record } from '../samples.ts';
import { Flood, type FloodCounts } from './flood.ts';
import { type Readiness, watchReadiness } from './readiness.ts';
import { processorSeconds, Watch } from './watch.ts';

const { values } = argumentsOf(import.meta.filename, {
  seconds: { type: 'string', default: '8' },
  connections: { type: 'string', default: '16' },
  times: { type: 'string', default: '10' },
  'value-size': { type: 'string', default: '256' },
  only: { type: 'string', default: 'window,overload,follower,deaf' },
});
const seconds = Number(values.seconds);
const connections = Number(values.connections);
const times = Number(values.times);
const valueBytes = Number(values['value-size']);
const NAME = 'overload';
const MIB = 1_048_576;
const CATCH_UP_SECONDS = 60;
const DEAF = 32;
const DEAF_ASKING = 4;
const WARM_UP = { puts: 1_000_000, maxSeconds: 90 };

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-overload-');
const { dir, file } = await startCluster({ home, name: NAME, count: 3 });
const token = await readAccessToken(dir, 'client');
const client = new ClusterClient({ endpoints: file.nodes, token });
const pids = new Map(
  await Promise.all(
    file.nodes.map(async ({ id }) => [id, (await findNodeProcess(dir, id)).pid ?? 0] as const),
  ),
);
let broken = 0;

function bound(what: string, figure: string, holds: boolean): void {
  if (!holds) broken += 1;
  console.log(`| ${what} | ${figure} | ${holds ? 'holds' : 'BROKEN'} |`);
}

function boundReadiness(load: string, { probes, failures }: Readiness): void {
  record(`${load}: failed probes of /readyz`, failures.length, '');
  const first = failures.length === 0 ? '' : `, first ${failures[0]}`;
  bound(
    'failed probes of /readyz',
    `${failures.length} of ${probes}${first}`,
    failures.length === 0,
  );
}

const mib = (bytes: number): string => `${(bytes / MIB).toFixed(0)} MiB`;

function urlOf(id: string): string {
  return file.nodes.find((node) => node.id === id)?.url ?? '';
}

function less(after: FloodCounts, before: FloodCounts): FloodCounts {
  return Object.fromEntries(
    (Object.keys(after) as (keyof FloodCounts)[]).map((name) => [name, after[name] - before[name]]),
  ) as unknown as FloodCounts;
}

/** Processor time since the last call, in shares of a core: of the generator and of each node. */
function usage(): () => string {
  const of = new Map([['generator', process.pid], ...pids]);
  const read = (): Map<string, number> =>
    new Map([...of].map(([name, pid]) => [name, processorSeconds(pid)]));
  let before = read();
  let since = performance.now();
  return () => {
    const now = read();
    const at = performance.now();
    const share = (name: string): number =>
      (((now.get(name) ?? 0) - (before.get(name) ?? 0)) / (at - since)) * 1e5;
    const words = [...of.keys()].map((name) => `${name} ${share(name).toFixed(0)} %`).join(', ');
    before = now;
    since = at;
    return words;
  };
}

/**
 * Brings the nodes to their steady state, with as many puts in flight as a node admits. On new
 * nodes the peak would be too low, and V8 would double its young generation at some moment, which
 * adds up to 64 MiB with or without a flood.
 */
async function warmUp(): Promise<void> {
  const flood = new Flood(valueBytes);
  await flood.open(urlOf(await new Watch(client, pids).leader()), token, connections);
  for (
    let second = 0;
    second < WARM_UP.maxSeconds && flood.counts.accepted < WARM_UP.puts;
    second += 1
  ) {
    await flood.saturate(Math.ceil(LIMITS.inflightCallsMost / connections), 1);
  }
  await flood.settled(20_000);
  flood.close();
}

/** Puts to the leader far beyond what it can do. */
async function overload(senders: string, window?: number): Promise<void> {
  const watch = new Watch(client, pids);
  const flood = new Flood(valueBytes, window);
  await flood.open(urlOf(await watch.leader()), token, connections);
  const stopProbes = watchReadiness(file.nodes);
  await flood.saturate(16, 2);
  const from = flood.counts;
  const spent = usage();
  await flood.saturate(16, seconds);
  const peak = less(flood.counts, from).accepted / seconds;
  const spentAtPeak = spent();
  watch.start();
  const before = flood.counts;
  await flood.press(times * peak, seconds / 2);
  const memory = watch.resident();
  await flood.press(times * peak, seconds / 2);
  const pressed = less(flood.counts, before);
  const spentUnderFlood = spent();

  // The senders stay, and with them all that still stands in the buffers of the system.
  const left = flood.unanswered;
  const [recovered, answered] = await Promise.all([recovery(), flood.settled(20_000)]);
  flood.close();
  await watch.stop();
  const readiness = await stopProbes();
  const { elections, maxBytes, quietMs } = watch.worst;
  const goodput = pressed.accepted / seconds;
  const answers = pressed.accepted + pressed.overloaded + pressed.otherErrors;
  console.log(
    `\npeak ${peak.toFixed(0)} puts/s, 256 in flight over ${connections} connections; then ${times} times that for ${seconds} s:`,
  );

  console.log(
    `${(pressed.offered / seconds).toFixed(0)}/s offered, ${(pressed.heldBack / seconds).toFixed(0)}/s not taken by the connections, ` +
      `${(answers / seconds).toFixed(0)}/s answered: ${pressed.overloaded} OVERLOADED, ${pressed.otherErrors} other errors, ${pressed.closed} connections closed`,
  );

  console.log(`processor time at the peak: ${spentAtPeak}; under the flood: ${spentUnderFlood}`);
  console.log(
    `accepted: p50 ${flood.latency.percentile(0.5).toFixed(0)} ms, p99 ${flood.latency.percentile(0.99).toFixed(0)} ms\n`,
  );

  record(`${senders}: peak`, peak, 'puts/s');
  record(`${senders}: goodput at ${times} times the peak`, (goodput / peak) * 100, '% of the peak');
  record(`${senders}: elections`, elections, '');
  record(`${senders}: largest node`, Math.max(...Object.values(maxBytes)) / MIB, 'MiB');
  record(`${senders}: unanswered at the end`, left, 'calls');
  record(`${senders}: until these are answered`, answered, 'ms');
  record(`${senders}: until latency is normal`, recovered, 'ms');
  console.log(`| under ${times} times the load, ${senders} | figure | |\n|---|---|---|`);
  bound('goodput, of the peak', `${((goodput / peak) * 100).toFixed(0)} %`, goodput >= 0.8 * peak);
  bound(
    'refused with a hint when to come back',
    `${pressed.overloaded - pressed.withoutHint} of ${pressed.overloaded}`,
    pressed.withoutHint === 0,
  );

  bound(
    'refused or held back',
    `${pressed.overloaded + pressed.heldBack}`,
    pressed.overloaded + pressed.heldBack > 0,
  );

  bound('elections', `${elections}`, elections === 0);
  boundReadiness(senders, readiness);
  bound('longest silence that a follower told of', `${quietMs} ms`, quietMs < 500);
  for (const [id, bytes] of Object.entries(maxBytes)) {
    const grown = bytes - (memory[id] ?? 0);
    bound(
      `${id}: most memory, and since half of it`,
      `${mib(bytes)}, ${grown >= 0 ? '+' : ''}${mib(grown)}`,
      grown < 48 * MIB,
    );
  }

  bound(
    'first of ten puts in a row under 50 ms after the end',
    `${recovered.toFixed(0)} ms`,
    recovered < 2_000,
  );

  bound(
    `the ${left} that were sent and not answered then are`,
    `${answered.toFixed(0)} ms`,
    answered < 2_000,
  );
}

/** Milliseconds from now until the first of ten puts in a row that each took less than 50 ms. */
async function recovery(): Promise<number> {
  const from = performance.now();
  let since = from;
  for (let inARow = 0; inARow < 10;) {
    const sentAt = performance.now();
    await client.put('probe', 'x', { deadlineMs: 10_000 });
    if (performance.now() - sentAt < 50) {
      inARow += 1;
    } else {
      inARow = 0;
      since = performance.now();
    }
    if (performance.now() - from > 20_000) return performance.now() - from;
  }

  return since - from;
}

/** A follower stands still with all its connections open, while the others take puts. */
async function stoppedFollower(): Promise<void> {
  const watch = new Watch(client, pids);
  const leader = await watch.leader();
  const victim = [...pids.keys()].find((id) => id !== leader) ?? '';
  const flood = new Flood(valueBytes);
  await flood.open(urlOf(leader), token, connections);
  await flood.saturate(4, 2);
  const memory = watch.resident()[leader] ?? 0;
  const before = flood.counts;
  watch.start();
  const stopProbes = watchReadiness(file.nodes.filter(({ id }) => id !== victim));
  await pauseNode(dir, victim);
  await flood.saturate(4, seconds);
  const accepted = (flood.counts.accepted - before.accepted) / seconds;
  const { elections, maxBytes, queuedBytes } = watch.worst;
  await watch.stop();
  const readiness = await stopProbes();
  await resumeNode(dir, victim);
  flood.close();

  // The next load must not count this node's catch-up.
  const { commitIndex } = await client.status(asNodeId(leader));
  const hasCaughtUp = async (): Promise<boolean> =>
    (await client.status(asNodeId(victim))).appliedIndex >= commitIndex;
  for (let second = 0; second < CATCH_UP_SECONDS && !(await hasCaughtUp()); second += 1) {
    await sleep(1_000);
  }

  console.log(`\n| ${victim} stands still for ${seconds} s | figure | |\n|---|---|---|`);
  bound('puts/s meanwhile', accepted.toFixed(0), accepted > 0);
  bound('elections', `${elections}`, elections === 0);
  boundReadiness('a paused follower', readiness);
  bound('most bytes that wait for one peer', mib(queuedBytes), queuedBytes <= 16 * MIB);
  const grown = (maxBytes[leader] ?? 0) - memory;
  bound('memory of the leader, the log included', `+${mib(grown)}`, grown < 256 * MIB);
}

/**
 * Watchers that have subscribed to everything, and clients that ask for pages, none of which reads
 * its socket.
 */
async function deafWatchers(): Promise<void> {
  const watch = new Watch(client, pids);
  const leader = await watch.leader();
  const page = 'y'.repeat(1_000);
  await Promise.all(
    Array.from({ length: 500 }, (_, i) => client.put(`deaf:${String(i).padStart(4, '0')}`, page)),
  );

  const memory = watch.resident()[leader] ?? 0;
  const deaf = await Promise.all(
    Array.from({ length: DEAF }, () =>
      dialWebSocket({ url: urlOf(leader), token }, (socket) => {
        socket.on('error', () => {});
        socket.pause();
        return socket;
      }),
    ),
  );

  for (const [i, socket] of deaf.entries()) {
    socket.send(
      '{"jsonrpc":"2.0","id":1,"method":"node.subscribe","params":{"topics":["raft","status","fault"]}}',
    );
    // Some ask for pages of half a megabyte as well, four times what the node would buffer for one
    // connection.
    for (let call = 0; i < DEAF_ASKING && call < 64; call += 1) {
      socket.send(
        `{"jsonrpc":"2.0","id":${call + 2},"method":"kv.range","params":{"prefix":"deaf:","consistency":"stale"}}`,
      );
    }
  }

  watch.start();
  const flood = new Flood(valueBytes);
  await flood.open(urlOf(leader), token, 4);
  const stopProbes = watchReadiness(file.nodes);
  await flood.saturate(16, seconds);
  const { elections, maxBytes } = watch.worst;
  await watch.stop();
  flood.close();
  const readiness = await stopProbes();
  for (const socket of deaf) socket.terminate();
  console.log(
    `\n| ${deaf.length} watchers of ${leader} read nothing for ${seconds} s | figure | |\n|---|---|---|`,
  );

  bound(
    'puts/s meanwhile',
    (flood.counts.accepted / seconds).toFixed(0),
    flood.counts.accepted > 0,
  );

  bound('elections', `${elections}`, elections === 0);
  const grown = (maxBytes[leader] ?? 0) - memory;
  bound('memory of their node, the log included', `+${mib(grown)}`, grown < 160 * MIB);
  boundReadiness('watchers that do not read', readiness);
}

try {
  const wanted = values.only.split(',');
  if (wanted.includes('window') || wanted.includes('overload')) await warmUp();
  if (wanted.includes('window')) await overload('with the window', LIMITS.inflightPerConnection);
  if (wanted.includes('overload')) await overload('without the window');
  if (wanted.includes('follower')) await stoppedFollower();
  if (wanted.includes('deaf')) await deafWatchers();
} finally {
  client.close();
  await cleanup.run();
}
process.exitCode = broken === 0 ? 0 : BROKEN_BOUND_EXIT_CODE;
