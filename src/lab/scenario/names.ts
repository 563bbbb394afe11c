/**
 * Names nodes in scenario output. Only nodes that the scenario names are distinguished; the others
 * form one group, since their roles differ between runs.
 */
import type { NodeId } from '../../base/brand.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';

interface Group {
  readonly label: string;
  readonly nodes: readonly NodeId[];
}

export class ScenarioNames {
  readonly #present: () => readonly NodeId[];
  /**
   * Ids of nodes that the scenario's text contains, such as `n3`. Its output calls these nodes by
   * their ids.
   */
  readonly #literalNames: ReadonlySet<string>;
  readonly #given = new Map<string, readonly NodeId[]>();

  constructor(present: () => readonly NodeId[], literal: ReadonlySet<string>) {
    this.#present = present;
    this.#literalNames = literal;
  }

  get #all(): readonly NodeId[] {
    return this.#present();
  }

  get #literal(): ReadonlySet<NodeId> {
    return new Set(this.#all.filter((id) => this.#literalNames.has(id)));
  }

  give(name: string, nodes: readonly NodeId[]): void {
    this.#given.delete(name);
    this.#given.set(name, nodes);
  }

  /**
   * Replaces `$name` by the ids of its nodes, and `!$name` by all others. Throws a UsageError for
   * an unknown name.
   */
  fill(text: string): string {
    return text.replace(/(!?)\$([a-z][a-z0-9-]*)/g, (_, not: string, name: string) => {
      const nodes = this.#given.get(name);
      if (nodes === undefined) {
        const next =
          didYouMean(name, [...this.#given.keys()]) ?? `define it first: let ${name} = leader`;
        throw new UsageError(`$${name} is not defined`, { next });
      }
      return (not === '' ? nodes : this.#all.filter((id) => !nodes.includes(id))).join(',');
    });
  }

  nameOf(id: NodeId): string {
    const group = this.#groupOf(id);
    if (group === null) return 'one of the others';
    return group.nodes.length === 1 ? group.label : `one of ${group.label}`;
  }

  /**
   * One line for each named node, and one for each group of other nodes with equal text. Skips
   * nodes without text.
   */
  lines(contents: ReadonlyMap<NodeId, string>): readonly string[] {
    return this.#groups().flatMap(({ label, nodes }) => {
      const shown = nodes.filter((id) => contents.has(id));
      const sorts = new Map<string, number>();
      for (const id of shown) {
        const content = contents.get(id) ?? '';
        sorts.set(content, (sorts.get(content) ?? 0) + 1);
      }

      if (sorts.size <= 1) {
        return [...sorts.keys()].map((content) => `${label}: ${content}`.trimEnd());
      }

      return [...sorts]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([content, count]) => `${count} of ${label}: ${content}`.trimEnd());
    });
  }

  #groups(): readonly Group[] {
    const named = [...this.#literal].map((id) => ({ label: id, nodes: [id] }));
    const given = [...this.#given.keys()].map((label) => ({
      label,
      nodes: this.#all.filter((id) => this.#labelOf(id) === label),
    }));
    const rest = this.#all.filter((id) => this.#labelOf(id) === null);
    const others = rest.length === 1 ? 'the other' : 'the others';
    const label = rest.length === this.#all.length ? 'all' : others;
    return [...named, ...given, { label, nodes: rest }].filter(({ nodes }) => nodes.length > 0);
  }

  #groupOf(id: NodeId): Group | null {
    const label = this.#labelOf(id);
    return label === null ? null : (this.#groups().find((group) => group.label === label) ?? null);
  }

  /**
   * Prefers the id if the scenario uses it, then the node's newest unshared name, then its newest
   * shared name.
   */
  #labelOf(id: NodeId): string | null {
    if (this.#literal.has(id)) return id;
    const given = [...this.#given].filter(([, nodes]) => nodes.includes(id)).reverse();
    return (given.find(([, nodes]) => nodes.length === 1) ?? given[0])?.[0] ?? null;
  }
}
