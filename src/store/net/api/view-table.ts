/**
 * The views that a node keeps, one for each connection. A view that yields belongs to a listing,
 * and gives way to a backup, an export and writes.
 */
import type { Revision } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';
import type { RevisionView } from '../../kv/revision-view.ts';

export type ViewConnection = Pick<RpcSocket, 'whenClosed' | 'bufferedBytes' | 'isOpen'> &
  Partial<Pick<RpcSocket, 'callerName' | 'link'>>;

export interface ViewSummary {
  readonly client: string | null;
  readonly revision: Revision;
  readonly heldBytes: number;
}

interface OpenView {
  readonly view: RevisionView;
  readonly yields: boolean;
}

export class ViewTable {
  readonly #node: string;
  /** The oldest comes first. */
  readonly #open = new Map<ViewConnection, OpenView>();
  /** Why the node has closed a view, for its reader's next call. */
  readonly #causes = new WeakMap<ViewConnection, string>();
  #releasedBytes = 0;

  constructor(node: string) {
    this.#node = node;
  }

  get size(): number {
    return this.#open.size;
  }

  /** The memory that all closed views have held. */
  get releasedBytes(): number {
    return this.#releasedBytes;
  }

  add(connection: ViewConnection, view: RevisionView, yields: boolean): void {
    this.#open.set(connection, { view, yields });
  }

  has(connection: ViewConnection, view: RevisionView): boolean {
    return this.#open.get(connection)?.view === view;
  }

  /** Throws COMPACTED unless the connection can read a view of this revision. */
  get(connection: ViewConnection, revision: Revision): RevisionView {
    const view = this.#open.get(connection)?.view;
    if (view?.revision === revision && view.isLoaded) return view;

    const cause = this.#causes.get(connection);
    throw new RpcError(
      'COMPACTED',
      cause === undefined
        ? { detail: `this connection has no view of revision ${revision}` }
        : { detail: `${this.#node} has closed the listing's view ${cause}`, reason: 'view-closed' },
    );
  }

  close(connection: ViewConnection): void {
    const view = this.#open.get(connection)?.view;
    this.#releasedBytes += view?.heldBytes ?? 0;
    view?.[Symbol.dispose]();
    this.#open.delete(connection);
    this.#causes.delete(connection);
  }

  closeOldestYielding(): void {
    this.#takeAway(this.#select(true).slice(0, 1), 'to make room for a backup or an export');
  }

  closeAllYielding(): void {
    this.#takeAway(this.#select(true), 'for lack of memory');
  }

  /** Views may hold the same old versions, so their sizes do not add up. */
  list(kind: 'yielding' | 'lasting'): ViewSummary[] {
    return this.#select(kind === 'yielding').map(([{ callerName, link }, { view }]) => ({
      client: link?.name ?? callerName ?? null,
      revision: view.revision,
      heldBytes: view.heldBytes,
    }));
  }

  #select(yields: boolean): (readonly [ViewConnection, OpenView])[] {
    return [...this.#open].filter(([, open]) => open.yields === yields);
  }

  #takeAway(views: readonly (readonly [ViewConnection, OpenView])[], cause: string): void {
    for (const [connection] of views) {
      this.close(connection);
      this.#causes.set(connection, cause);
    }
  }
}
