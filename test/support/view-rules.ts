/**
 * Holds the console's views against the injected faults and against each other. Each function
 * yields what is false.
 */

import type { NodeId } from '../../src/base/brand.ts';
import { listLinksCutByFault } from '../../src/cluster/faults/cluster-faults.ts';
import { listLinks } from '../../src/cluster/faults/link-faults.ts';
import { answerWhyQuestion } from '../../src/commands/cluster/why-question.ts';
import { formatRemedy, listProblems } from '../../src/commands/remedy.ts';
import { VIEWS } from '../../src/console/panes/all.ts';
import { problemsOf, remedyTarget } from '../../src/console/state/diagnosis.ts';
import type { State } from '../../src/console/state/state.ts';
import type { Finding } from '../../src/explain/finding.ts';
import { screenText } from './console-state.ts';
import { findFalseClaims } from './frame-rules.ts';
import type { LocalConsole } from './local-console.ts';

export const readView = (state: State, view: string): string =>
  screenText({ ...state, view, overlay: null, flash: null });

const readPage = <Page extends { readonly type: string }>(state: State, overlay: Page): string =>
  screenText({ ...state, overlay, flash: null })
    .split('\n')
    .slice(1, -2)
    .join('\n');

export function readWhy({ status, events, env, session }: LocalConsole, about: string): string {
  const context = { status, events, wall: env.now, failure: null };
  return answerWhyQuestion(
    context,
    about,
    { marked: [], cursor: null },
    remedyTarget(session.state),
  ).join('\n');
}

/** Whether a message can really pass. */
function canPass({ env }: LocalConsole): (from: string, to: string) => boolean {
  const { faults, nodes } = env.driver.status();
  const cuts = faults.flatMap(({ action }) =>
    listLinksCutByFault(
      action,
      nodes.map(({ id }) => id),
    ),
  );

  const running: readonly string[] = nodes
    .filter(({ state }) => state === 'up')
    .map(({ id }) => id);

  return (from, to) =>
    running.includes(from) && running.includes(to) && !cuts.includes(`${from}>${to}`);
}

/** All trouble is injected, so the only remedy is to heal it. */
export function* checkAdvice({ session: { state } }: LocalConsole): Generator<string> {
  for (const { kind, remedy } of problemsOf(state)) {
    for (const step of remedy) {
      if (step.type !== 'command' || !['heal', 'why'].includes(step.name)) {
        yield `${kind} advises: ${formatRemedy([step], remedyTarget(state))}`;
      }
    }
  }
}

export function* checkOverview(cluster: LocalConsole, isAllInjected = true): Generator<string> {
  const { state } = cluster.session;
  const lines = readView(state, 'overview').split('\n');
  const header = lines[0] ?? '';
  const statusLine = lines.at(-2) ?? '';
  const roles = lines[lines.findIndex((line) => /[│┃] term +[\d-]/.test(line)) - 1];
  if (roles === undefined) throw new Error(`There are no cards:\n${lines.join('\n')}`);

  const withRole =
    state.status.nodes.length -
    (roles.match(/down|paused|starting|no answer|unknown/g)?.length ?? 0);

  if (!header.includes('WRITES STOPPED') && Number(/(\d)\/\d up/.exec(header)?.[1]) !== withRole) {
    yield 'the header does not count the nodes whose cards have a role';
  }

  if (cluster.starts.size > 0 && /no answer|unknown/.test(roles)) {
    yield 'a node that starts is shown as silent';
  }

  const passes = canPass(cluster);
  const leaders = state.status.nodes.filter(({ status }) => status?.role === 'leader');
  const most = Math.max(
    1,
    ...leaders.map(
      (leader) =>
        state.status.nodes.filter(({ id }) => passes(leader.id, id) && passes(id, leader.id))
          .length,
    ),
  );

  for (const [, count] of lines.join().matchAll(/reaches [●○ ]*(\d)\/5/g)) {
    if (Number(count) > most && !cluster.hasHiddenPause) {
      yield 'a leader reaches more nodes than it has working links';
    }
  }

  if (cluster.starts.size >= 3 && !header.includes('WRITES STOPPED')) {
    yield 'most nodes are starting, but writes are not stopped';
  }

  if (header.includes('WRITES STOPPED') && /Writes (work|survive)/.test(statusLine)) {
    yield 'writes both work and are stopped';
  }

  if (statusLine.includes('Check the disk')) {
    yield 'the status line blames the disk for an injected error';
  }

  if (isAllInjected && lines.some((line) => line.includes('─ PROBLEMS'))) {
    yield 'the panel of unexplained problems opens';
  }
}

/** The least delay that is injected into a round trip. */
function injectedDelayMs({ status }: State, ends: readonly NodeId[]): number {
  const links = status.faults
    .map(({ action }) => action)
    .filter((action) => action.type === 'link');
  const delays = links.flatMap((action) =>
    listLinks(action)
      .filter(({ from, to }) => ends.includes(from) && ends.includes(to))
      .map(() => action.delayMs[0]),
  );
  return delays.reduce((sum, least) => sum + least, 0);
}

function* checkLinksOf(cluster: LocalConsole, id: NodeId, page: string): Generator<string> {
  const { state } = cluster.session;
  const passes = canPass(cluster);
  const view = readView({ ...state, nodeCursor: id }, 'links');
  const cells =
    new RegExp(`^│[ ▸]+\\S ${id} +(.*)│$`, 'm').exec(view)?.[1]?.trim().split(/ +/) ?? [];
  if (view.includes('no link to itself')) yield 'Links opens on no link';
  const onlyDuplicates = state.status.faults.every(
    ({ action }) => action.type === 'link' && action.duplicate > 0,
  );

  if (onlyDuplicates && /is (slow|lossy)/.test(view)) {
    yield 'a link that only duplicates is called slow or lossy';
  }

  for (const [x, { id: peer }] of state.status.nodes.entries()) {
    if (peer === id) continue;
    const row =
      new RegExp(`LINKS[^]*?\\n(.* ${peer} .*)`)
        .exec(page)?.[1]
        ?.replace(/the other direction[^,]*/, '') ?? '';
    const cell = cells[x] ?? '';
    if (/n\d +(connected|works|has a fault)/.test(row) !== passes(id, peer)) {
      yield "a node's page is wrong about whether a link works";
    }
    if (/\d|≈|•/.test(cell) !== passes(id, peer)) yield 'Links is wrong about whether a link works';
    for (const [, ms] of `${cell} ${row}`.matchAll(/(\d+)ms/g)) {
      if (Number(ms) < injectedDelayMs(state, [id, peer])) {
        yield 'a round trip is shorter than the injected delay';
      }
      if (!passes(peer, id)) yield 'a link without a way back has a round trip';
    }
  }
}

function* checkNode(cluster: LocalConsole, id: NodeId, problems: string): Generator<string> {
  const { state } = cluster.session;
  const page = readPage(state, { type: 'node', node: id, top: 0 });
  const why = readWhy(cluster, id);
  yield* checkLinksOf(cluster, id, page);
  const blocked = new RegExp(`The disk of ${id} (hangs or is very slow|is full)`).exec(
    problems,
  )?.[0];

  if (blocked !== undefined && !page.includes(blocked)) {
    yield "a node's page omits its blocked disk";
  }

  if (
    blocked !== undefined &&
    /(It lacks|not yet on disk).*(searching|acknowledgement|is slow)/.test(why)
  ) {
    yield 'why does not blame a lag on the blocked disk';
  }

  if (/Next: (?!(fault )?heal)/.test(why)) yield 'why advises more than healing';
  if (/pre-vote\b/.test(page) && / votes from/.test(page)) {
    yield "a node's page calls pre-votes votes";
  }
}

/**
 * Reads every view, the page of each node, `w` and `!`. The last change must be some seconds old.
 */
export function* checkSettledViews(cluster: LocalConsole): Generator<string> {
  const { commits, env, events, session, status } = cluster;
  const { state } = session;
  yield* findFalseClaims(state);
  for (const { id } of VIEWS) {
    const text = readView(state, id);
    const [riddle] =
      /undefined|NaN|--(drop|duplicate) 0\.|3600s|2000ms|n5,n1|(pre|vote) [●○ ]*\d\/3/.exec(text) ??
      [];
    if (riddle !== undefined) yield `a view shows "${riddle}"`;
  }

  const problems = readPage(state, { type: 'findings', cursor: 0 });
  for (const { id } of status.nodes) yield* checkNode(cluster, id, problems);
  if (
    problems.includes('1 fault injected') &&
    /\(fault \d+:/.test(problems) &&
    status.faults.length === 1
  ) {
    yield 'a fault is counted twice among the problems';
  }

  if (problems.includes('Reads and deletes continue') && commits.at(-1) === env.now) {
    yield 'only reads and deletes are said to continue, but writes do too';
  }

  if (status.faults.length > 0) return;
  const kinds = (findings: readonly Finding[]): string => findings.map(({ kind }) => kind).join();
  const doctor = kinds(listProblems({ status, events, wall: env.now, now: env.now }));
  if (doctor !== kinds(problemsOf(state))) {
    yield `doctor finds [${doctor}], and the console [${kinds(problemsOf(state))}]`;
  }
}
