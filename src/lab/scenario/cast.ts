/**
 * Scenarios and lessons are written for the voters n1, n2, ... A cast gives these parts to the
 * voters of an existing cluster, whatever their names, and hides its learners.
 */
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterAction } from '../../cluster/actions.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { listVoters } from '../../explain/connectivity.ts';
import type { ScenarioEnvironment } from './environment.ts';

const NODE_NAME = /\bn\d+\b/g;
/** Begins the part of a node that the script must not see. */
const HIDDEN = 'other-';

/**
 * Throws a UsageError unless the cluster has `count` voters and no member change in progress.
 * `what`: `the lesson`.
 */
export function assertVoterCount(
  status: ClusterStatus,
  count: number,
  what: string,
  next: string,
): void {
  const { configuration } = status.nodes.find(({ id }) => id === status.leader)?.status ?? {};
  if (configuration !== undefined && configuration.outgoing.length > 0) {
    throw new UsageError('a member change is in progress', {
      next: 'wait until it has ended; member ls shows it',
    });
  }
  assertClusterSize(listVoters(status).length, count, what, next);
}

export function assertClusterSize(voters: number, count: number, what: string, next: string): void {
  if (voters !== count) {
    throw new UsageError(
      `${what} needs ${count} voting ${count === 1 ? 'node' : 'nodes'}, this cluster has ${voters}`,
      { next },
    );
  }
}

export class Cast {
  readonly #parts = new Map<string, string>();
  readonly #nodes = new Map<string, string>();
  #count = 0;
  #renames = false;

  constructor(status: ClusterStatus) {
    const voters = listVoters(status);
    for (const { id } of status.nodes) {
      this.#assign(id, voters.includes(id) ? `n${++this.#count}` : HIDDEN + id);
    }
  }

  /** Replaces the parts in all texts of plain data by the names of the nodes. */
  toNodes<T>(data: T): T {
    return this.#renames ? rename(data, this.#nodes) : data;
  }

  /** The cluster as the script sees it. A node that joins gets the next part. */
  environment(env: ScenarioEnvironment): ScenarioEnvironment {
    const { driver } = env;
    const toParts = <T>(data: T, nodes = driver.status().nodes): T => {
      for (const { id } of nodes) if (!this.#parts.has(id)) this.#assign(id, `n${++this.#count}`);
      return this.#renames ? rename(data, this.#parts) : data;
    };

    return {
      driver: {
        ...driver,
        status: () => {
          const { dir, name, ...rest } = driver.status();
          const status = toParts(rest, rest.nodes);
          return {
            ...status,
            dir,
            name,
            nodes: status.nodes.filter(({ id }) => !id.startsWith(HIDDEN)),
          };
        },
        onEvent: (listener) => driver.onEvent((event) => listener(toParts(event))),
        hasFolderOf: (node) => driver.hasFolderOf?.(this.toNodes(node)) === true,
        logRows: async (node, from, limit) =>
          driver.logRows?.(this.toNodes(node), from, limit) ?? [],
        act: async (action) => toParts(await driver.act(this.#toAction(action))),
        kv: driver.kv.wrap(
          (call) => (method, params, options) =>
            call(
              method,
              params,
              options.node === undefined
                ? options
                : { ...options, node: this.toNodes(options.node) },
            ),
        ),
      },
      // Virtual nodes have the names of their parts.
      ...(env.virtual === undefined ? {} : { virtual: env.virtual }),
      at: (node, onFrame) =>
        env.at(this.toNodes(node), onFrame && ((frame) => onFrame(toParts(frame)))),
      run: (work) => env.run(work),
      pass: (ms) => env.pass(ms),
      until: (condition, timeoutMs) => env.until(condition, timeoutMs),
      wall: () => env.wall(),
      poll: () => env.poll(),
      close: () => env.close(),
    };
  }

  /**
   * The cluster names a new node itself: the name of its part may be taken, or may belong to a
   * former member.
   */
  #toAction(action: ClusterAction): ClusterAction {
    const isNextPart =
      action.type === 'add-member' && action.node === asNodeId(`n${this.#count + 1}`);
    return this.toNodes(isNextPart ? { ...action, node: null } : action);
  }

  #assign(node: NodeId, part: string): void {
    this.#renames ||= node !== part;
    this.#parts.set(node, part);
    this.#nodes.set(part, node);
  }
}

function rename<T>(data: T, names: ReadonlyMap<string, string>): T {
  const walk = (value: unknown): unknown => {
    if (typeof value === 'string') {
      return names.get(value) ?? value.replace(NODE_NAME, (name) => names.get(name) ?? name);
    }
    if (Array.isArray(value)) return value.map(walk);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, walk(each)]));
  };
  return walk(data) as T;
}
