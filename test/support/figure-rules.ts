/**
 * Holds the figures and the advice of the console against the simulator. Each function yields what
 * is false.
 */

import { majority } from '../../src/base/majority.ts';
import { problemsOf } from '../../src/console/state/diagnosis.ts';
import type { Finding } from '../../src/explain/finding.ts';
import { FRAME_MS, type LocalConsole } from './local-console.ts';
import { readView, readWhy } from './view-rules.ts';

/** A commit is seen up to a frame late, at both ends of a gap. */
const TOLERANCE_MS = 2 * FRAME_MS + 1;
/** Long enough for a start, or for an election after a hung disk. */
const RECOVERY_MS = 6_000;
const LENGTH =
  /(WRITES STOPPED for|no writes for|resume after|writes (?:paused|stopped) for) (at least )?(?:(\d+)m ?)?([\d.]+) ?s/g;

const listGaps = (commits: readonly number[]): readonly number[] =>
  commits.map((at, i) => at - (commits[i - 1] ?? at) - FRAME_MS);

/** A short figure would also fit the gap between two ordinary commits. */
export function* checkLongestOutage({
  commits,
  session: { state },
}: LocalConsole): Generator<string> {
  const trueMs = Math.max(...listGaps(commits));
  const said = /resume after ([\d.]+) s/.exec(readView(state, 'events'))?.[1];
  if (!(Math.abs(1_000 * Number(said) - trueMs) <= TOLERANCE_MS)) {
    yield `writes resume after ${trueMs} ms, and not ${said} s`;
  }
}

export function* checkOutageLengths(cluster: LocalConsole): Generator<string> {
  const { commits, env, isIdle, session } = cluster;
  const { state } = session;
  if (isIdle) return;

  const gaps = listGaps(commits).flatMap((ms, i) => [
    ms,
    ms + cluster.hidesLinkMs(commits[i] ?? 0),
  ]);

  const openMs = env.now - (commits.at(-1) ?? 0);
  const text = ['overview', 'events', 'faults'].map((view) => readView(state, view)).join('\n');
  for (const [said, words, isBound, minutes = 0, seconds] of text.matchAll(LENGTH)) {
    const ms = 1_000 * (60 * Number(minutes) + Number(seconds));
    // The header counts whole seconds.
    const isOpen = words === 'WRITES STOPPED for';
    const fits = (trueMs: number): boolean =>
      ms <= trueMs + TOLERANCE_MS &&
      (isBound !== undefined || ms >= trueMs - TOLERANCE_MS - (isOpen ? 1_000 : 0));
    // Without writes, a gap in the commits only bounds the outages within it.
    const mayBeIdle =
      !isOpen &&
      listGaps(commits).some((gapMs, i) => (commits[i] ?? 0) <= cluster.idleUntil && ms <= gapMs);
    if (!mayBeIdle && !(isOpen ? [openMs] : gaps).some(fits)) {
      yield `no outage fits "${said}"; the longest gap in commits has ${Math.round(Math.max(...gaps))} ms`;
    }
  }
}

/** Kills as many nodes as are said to be spare, and the healthiest ones. */
export async function checkSpares(cluster: LocalConsole): Promise<readonly string[]> {
  const [said, count] =
    /Writes survive (\d+) more/.exec(readView(cluster.session.state, 'overview')) ?? [];
  if (said === undefined) return [];

  const { faults, nodes } = cluster.env.driver.status();
  const weight = (id: string): number =>
    faults.filter((fault) => fault.nodes.some((each) => each === id)).length;
  const running = nodes
    .filter(({ state }) => state === 'up')
    .toSorted((a, b) => weight(a.id) - weight(b.id));

  cluster.isIdle = false;
  await cluster.pass(2 * FRAME_MS);
  for (const { id } of running.slice(0, Number(count))) cluster.signal(id, 'kill');
  await cluster.pass(2 * FRAME_MS);
  const since = cluster.env.now;
  const hasCommitted = (): boolean => cluster.commits.some((at) => at > since);
  while (!hasCommitted() && cluster.env.now < since + 4 * RECOVERY_MS) await cluster.pass(FRAME_MS);
  return hasCommitted() ? [] : [`"${said}", but they did not`];
}

/** Types the advice to heal, resume or restart, until there is none. */
export async function followAdvice(cluster: LocalConsole): Promise<readonly string[]> {
  const linesOf = ({ remedy }: Finding): readonly string[] =>
    remedy.flatMap((step) =>
      step.type === 'command' && step.when === undefined && /heal|resume|restart/.test(step.name)
        ? [step.name, ...step.args].join(' ')
        : [],
    );

  const nameOf = ({ faults = [], kind, nodes }: Finding): string =>
    [kind, ...nodes, ...faults.map(({ id }) => id)].join();
  for (let round = 0; round < 5; round += 1) {
    const finding = problemsOf(cluster.session.state).find((each) => linesOf(each).length > 0);
    if (finding === undefined) return [];
    for (const line of linesOf(finding)) await cluster.type(line);
    await cluster.pass(RECOVERY_MS);
    if (problemsOf(cluster.session.state).some((each) => nameOf(each) === nameOf(finding))) {
      return [`"${linesOf(finding).join(', ')}" does not end "${finding.text}"`];
    }
  }

  return ['the advice does not end'];
}

/** A node that runs needs no restart, and its only stalls are pauses. */
export function* checkRunningNodes({
  env,
  session: { state },
  starts,
}: LocalConsole): Generator<string> {
  const running: readonly string[] = env.driver
    .status()
    .nodes.flatMap(({ id, state: real }) => (real === 'up' || starts.has(id) ? id : []));

  for (const { kind, remedy, text } of problemsOf(state)) {
    const steps = remedy.filter(({ when }) => when === undefined);
    if (
      steps.some(
        (step) =>
          step.type === 'command' &&
          step.name === 'restart' &&
          step.args.some((id) => running.includes(id)),
      )
    ) {
      yield `a restart is advised for "${text}"`;
    }
    if (kind === 'busy-node' && steps.length > 0) {
      yield `the machine is blamed for "${text.replace(/\d{3,}/, 'N')}"`;
    }
  }
}

/** The state must have lasted for some seconds. */
export function* checkCauses(cluster: LocalConsole): Generator<string> {
  const { env, events, session } = cluster;
  const truth = env.driver.status();
  const overview = readView(session.state, 'overview');
  const hung = truth.faults.flatMap(({ action, nodes }) =>
    action.type === 'disk' && action.effect.hang ? nodes : [],
  );

  if (
    new Set(hung).size >= majority(truth.nodes.length) &&
    /election (starts soon|in progress)|Writes (work|survive)/.test(overview)
  ) {
    yield 'most disks hang, but writes or an election are promised';
  }

  const captions =
    overview.split('\n').find((line) => /minority|majority/.test(line) && line.includes('╳')) ?? '';
  if ((captions.match(/minority/g)?.length ?? 0) > 1 && truth.faults.length === 1) {
    yield 'both sides of a partition are called a minority';
  }

  for (const { id, state, status } of truth.nodes) {
    if (state !== 'up' || status === null) continue;
    if (new RegExp(`[╰┗][─━] pause ${id}`).test(overview)) {
      yield 'the card of a running node names its pause';
    }
    if (status.role !== 'pre-candidate') continue;
    const why = readWhy(cluster, id);
    const needed = /of the (\d+) pre-votes/.exec(why)?.[1];
    if (needed !== undefined && Number(needed) !== majority(status.configuration.voters.length)) {
      yield 'why counts with voters that the node does not know';
    }
    const rounds = events.filter(
      ({ node, raft, time }) =>
        node === id && raft?.type === 'election' && time > env.now - status.uptimeMs,
    );
    if (Number(/after (\d+) failed/.exec(why)?.[1] ?? 0) > rounds.length) {
      yield 'why counts the rounds of a former process';
    }
    const [, ms] = /after \d\d+ failed rounds: no heartbeat from \S+ for (\d+) ms/.exec(why) ?? [];
    if (ms !== undefined) yield 'why gives the silence of the first round as the present one';
  }
}

/** No node reports anything between its pause and its resumption. */
export function* checkOrder({ session: { state } }: LocalConsole): Generator<string> {
  const paused = new Set<string | null>();
  for (const { kind, node, raft, text } of state.events.items) {
    if (kind === 'process') paused[text.startsWith('paused') ? 'add' : 'delete'](node);
    if (raft !== undefined && paused.has(node)) {
      yield 'an event of a node stands before its resumption';
    }
  }
}
