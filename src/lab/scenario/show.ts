/**
 * Describes the cluster in text that is the same in every run: without times, process ids and log
 * indexes.
 */
import type { NodeId } from '../../base/brand.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import type { LogRow } from '../../protocol/status/status.ts';
import { describeEntry, type ScenarioContext } from './context.ts';
import { isNodeInScenarioState } from './judge.ts';

const READ_MS = 500;

export function describeRoles(context: ScenarioContext, nodes: string): readonly string[] {
  const views = context.views(nodes);
  context.terms.meet(
    views.flatMap((view) =>
      isNodeInScenarioState(view, 'leader') && view.status !== null ? [view.status.term] : [],
    ),
  );
  return context.names.lines(new Map(views.map((view) => [view.id, roleOf(context, view)])));
}

function roleOf(context: ScenarioContext, view: ObservedNode): string {
  const { id, state, status } = view;
  if (state !== 'up') return state;
  if (status !== null && isNodeInScenarioState(view, 'leader')) {
    const term = context.terms.name(status.term);
    return context.status.leader === id ? `leading in ${term}` : `acting as leader in ${term}`;
  }
  if (isNodeInScenarioState(view, 'follower') && status?.leader != null) {
    return `following ${context.names.nameOf(status.leader)}`;
  }
  return 'without a leader';
}

/**
 * Formats logs as `x=1@t1 | x=2@t2`. Entries left of the bar are committed, as far as the node
 * knows.
 */
export async function formatLogs(
  context: ScenarioContext,
  nodes: string,
): Promise<readonly string[]> {
  const logs = new Map<ObservedNode, readonly LogRow[]>();
  const views = context.views(nodes);
  for (const view of views) {
    const rows = view.state === 'up' ? await context.entries(view.id) : null;
    if (rows !== null) logs.set(view, rows);
  }

  context.terms.meet([...logs.values()].flat().map(({ term }) => term));
  const contents = views.map((view): readonly [NodeId, string] => {
    const rows = logs.get(view);
    return [
      view.id,
      rows === undefined ? view.state : logOf(context, rows, view.status?.commitIndex ?? 0),
    ];
  });

  return context.names.lines(new Map(contents));
}

function logOf(context: ScenarioContext, rows: readonly LogRow[], commit: number): string {
  const words = (part: readonly LogRow[]): readonly string[] =>
    part.map((row) => `${describeEntry(row)}@${context.terms.name(row.term)}`);
  const committed = words(rows.filter(({ index }) => index <= commit));
  const open = words(rows.filter(({ index }) => index > commit));
  return [...committed, '|', ...open].join(' ');
}

export async function describeStoredKeys(
  context: ScenarioContext,
  nodes: string,
): Promise<readonly string[]> {
  const contents = new Map<NodeId, string>();
  for (const { id, state } of context.views(nodes)) {
    contents.set(id, state === 'up' ? await storeOf(context, id) : state);
  }
  return context.names.lines(contents);
}

async function storeOf(context: ScenarioContext, node: NodeId): Promise<string> {
  try {
    const { kvs } = await context.env.run(
      context.kvAt(node).range({}, { consistency: 'stale', deadlineMs: READ_MS }),
    );
    const pairs = kvs.map(
      ({ key, value }) =>
        `${key}=${/^[\w.:-]+$/.test(value) ? value : quoteConsoleShellWord(value)}`,
    );
    return pairs.length === 0 ? '(empty)' : pairs.join(' ');
  } catch {
    return 'no answer';
  }
}
