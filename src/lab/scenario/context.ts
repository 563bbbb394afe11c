/**
 * The state of a running scenario: its environment, the names it has given to nodes, and where its
 * entries begin in the log.
 */

import type { Term } from '../../base/brand.ts';
import { asLogIndex, type LogIndex, logIndexAfter, type NodeId } from '../../base/brand.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { parseNodeSet, parseSingleNodeId } from '../../commands/node-set.ts';
import { listLoggedCommands } from '../../explain/node-facts.ts';
import type { LogRow } from '../../protocol/status/status.ts';
import type { FrameListener } from '../../store/net/frame-tap.ts';
import type { ScenarioEnvironment } from './environment.ts';
import type { ScenarioNames } from './names.ts';

/**
 * Numbers terms in order of appearance. Real terms differ between runs, as the number of failed
 * elections does.
 */
class ScenarioTermLabels {
  readonly #met: Term[] = [];

  meet(terms: Iterable<Term>): void {
    for (const term of [...new Set(terms)].sort((a, b) => a - b)) {
      if (!this.#met.includes(term)) this.#met.push(term);
    }
  }

  /** Returns the name of a Raft term in scenario output: `t1`, `t2` and so on. */
  name(term: Term): string {
    this.meet([term]);
    return `t${this.#met.indexOf(term) + 1}`;
  }
}

const PAGE_ROWS = 256;

export class ScenarioContext {
  readonly env: ScenarioEnvironment;
  readonly names: ScenarioNames;
  readonly terms = new ScenarioTermLabels();
  /**
   * Last log index before the scenario started. The scenario's output does not show earlier
   * entries.
   */
  readonly #before: LogIndex;
  /** The terms in which some node led when a statement began. */
  readonly #ledTerms = new Set<number>();
  readonly #onFrame: FrameListener | undefined;

  /** `onFrame` gets the frames of the calls through `kvAt`. */
  constructor(env: ScenarioEnvironment, names: ScenarioNames, onFrame?: FrameListener) {
    this.#onFrame = onFrame;
    this.env = env;
    this.names = names;
    const { nodes, term } = env.driver.status();
    this.#before = asLogIndex(Math.max(0, ...nodes.map(({ status }) => status?.lastIndex ?? 0)));
    this.terms.meet([term]);
  }

  get status(): ClusterStatus {
    return this.env.driver.status();
  }

  nodes(text: string): readonly NodeId[] {
    return parseNodeSet(this.#setOf(text), this.#scope());
  }

  node(text: string): NodeId {
    return parseSingleNodeId(this.#setOf(text), this.#scope());
  }

  kvAt(node: NodeId): KvClient {
    return this.env.driver.kv.wrap(() => this.env.at(node, this.#onFrame));
  }

  views(text: string): readonly ObservedNode[] {
    const nodes = this.nodes(text);
    return this.status.nodes.filter(({ id }) => nodes.includes(id));
  }

  /**
   * The entries that the scenario has added, without those that open sessions. Null if the node
   * does not respond.
   */
  async entries(node: NodeId): Promise<readonly LogRow[] | null> {
    const rows: LogRow[] = [];
    try {
      for (let from = logIndexAfter(this.#before); ;) {
        const page = (await this.env.driver.logRows?.(node, from, PAGE_ROWS)) ?? [];
        rows.push(...page);
        const last = page.at(-1);
        if (last === undefined || page.length < PAGE_ROWS) break;
        from = logIndexAfter(last.index);
      }
    } catch {
      return null;
    }

    const shown = rows.filter((row) => listLoggedCommands(row).listed[0].type !== 'open-session');
    return this.env.virtual === undefined ? withoutBriefLeaders(shown, this.#ledTerms) : shown;
  }

  noteLeaders(): void {
    for (const { status } of this.status.nodes) {
      if (status?.role === 'leader') this.#ledTerms.add(status.term);
    }
  }

  #setOf(text: string): string {
    return this.names.fill(text).replace(/\s+and\s+|\s*,\s*/g, ',');
  }

  #scope(): Parameters<typeof parseNodeSet>[1] {
    return { status: this.status, marked: [], cursor: null, random: () => 0 };
  }
}

/**
 * On real processes, a rival candidate sometimes deposes a new leader immediately. Leaves out the
 * only entry of such a leader, so that the log is the same in every run.
 */
export function withoutBriefLeaders(
  rows: readonly LogRow[],
  ledTerms: ReadonlySet<number>,
): readonly LogRow[] {
  return rows.filter(
    ({ kind, term }, i) => kind !== 'noop' || rows[i + 1]?.kind !== 'noop' || ledTerms.has(term),
  );
}

/**
 * Formats a log entry for scenario output, such as `x=1`. `-` is the no-op entry with which a
 * leader begins its term.
 */
export function describeEntry(row: LogRow): string {
  if (row.kind === 'noop') return '-';
  const { count, listed } = listLoggedCommands(row);
  const { type, key = '', value, expect = '(nil)', hasLease, isCut } = listed[0];
  if (count > 1 || hasLease || isCut || /\s/.test(key)) return row.text;
  if (type === 'delete') return `${key}=(nil)`;
  if (value === undefined || value.includes('\n')) return row.text;
  return type === 'cas' ? `${key}:${expect}->${value}` : `${key}=${value}`;
}
