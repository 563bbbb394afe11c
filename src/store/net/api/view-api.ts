/**
 * Handlers of the `view.*` methods. A view belongs to its connection, so these calls are never
 * forwarded.
 */
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { VIEW_METHOD_SPECS } from '../../../protocol/calls/view-methods.ts';
import { resolveKeyRange } from '../../../protocol/keys/key-range.ts';
import type { RevisionView } from '../../kv/revision-view.ts';
import { encodeResponseKeyValue } from './byte-values.ts';
import type { PaceRead } from './read-pacer.ts';
import type { NodeKvService } from './service.ts';
import { type ViewConnection, ViewTable } from './view-table.ts';

type ViewHandlers = {
  readonly [M in keyof typeof VIEW_METHOD_SPECS]: (
    params: RpcMethodParams<M>,
    connection: ViewConnection,
  ) => Promise<RpcMethodResult<M>>;
};

export function createViewHandlers(
  node: NodeId,
  service: Pick<NodeKvService, 'clock' | 'read' | 'store'>,
  pace: PaceRead,
  overloads: OverloadCounter,
  views: ViewTable = new ViewTable(node),
): ViewHandlers {
  const load = async (
    connection: ViewConnection,
    view: RevisionView,
    yields: boolean,
  ): Promise<void> => {
    views.add(connection, view, yields);
    try {
      while (!view.isLoaded && views.has(connection, view)) {
        await pace(connection, () => view.load());
      }
    } catch (error) {
      if (views.has(connection, view)) views.close(connection);
      throw error;
    }
  };

  const known = new WeakSet<ViewConnection>();
  const closed = new WeakSet<ViewConnection>();
  const open = async (
    {
      prefix,
      revision,
      yields = false,
    }: Pick<RpcMethodParams<'view.open'>, 'prefix' | 'revision' | 'yields'>,
    connection: ViewConnection,
    confirm: () => Promise<void>,
  ): Promise<RpcMethodResult<'view.open'>> => {
    if (!known.has(connection)) {
      known.add(connection);
      connection.whenClosed(() => {
        closed.add(connection);
        views.close(connection);
      });
    }

    await confirm();
    views.close(connection);
    if (views.size >= LIMITS.views && !yields) views.closeOldestYielding();
    const hasRoom = views.size < LIMITS.views;
    // A client would wait after a refusal, although it can do without a view that yields.
    if (!hasRoom && !yields) {
      throw overloads.error(
        'views',
        `${node} is already serving ${views.size} backups or exports.`,
      );
    }

    const store = service.store();
    const at = revision ?? store.revision;
    const query = {
      start: '',
      end: null,
      prefix: prefix ?? null,
      limit: 0,
      reverse: false,
      keysOnly: true,
      countOnly: true,
    };

    const { count } = store.rangeAt(query, at);
    if (hasRoom && !closed.has(connection)) {
      await load(connection, store.view(resolveKeyRange(query), at), yields);
    }
    return { node, revision: at, count };
  };

  return {
    'view.open': ({ deadlineMs = LIMITS.requestDeadlineMs, forward, ...selection }, connection) =>
      open(selection, connection, () => service.read(deadlineMs, forward ? 'here' : 'leader')),
    'view.openStale': (selection, connection) => open(selection, connection, async () => {}),
    'view.leases': async ({ after }, connection) =>
      pace(connection, () => ({ ...listLeases(service.store(), after), clockMs: service.clock() })),
    'view.read': async ({ revision, start }, connection) =>
      pace(connection, () => {
        const { kvs, next } = views.get(connection, revision).page(start);
        return { kvs: kvs.map(encodeResponseKeyValue), next };
      }),
    'view.close': async (_, connection) => {
      views.close(connection);
      return {};
    },
  };
}

function listLeases(
  store: ReturnType<NodeKvService['store']>,
  after: number,
): RpcMethodResult<'view.leases'> {
  const leases: { id: number; ttlMs: number }[] = [];
  for (const { id, ttlMs } of store.leases.values()) {
    if (id <= after) continue;
    if (leases.length === LIMITS.leasesPerCall) return { leases, more: true };
    leases.push({ id, ttlMs });
  }
  return { leases, more: false };
}
