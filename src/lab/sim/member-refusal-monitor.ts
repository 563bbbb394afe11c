/**
 * Checks that a change of the members is never committed after a definite error. The log does not
 * say which request a configuration came from, so each one is matched with the requests that waited
 * at its leader, and that it fulfils.
 */
import { assert } from '../../base/assert.ts';
import { RpcError } from '../../base/errors.ts';
import type { LogEntryId, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { MembershipChange } from '../../store/raft/members/change.ts';
import type { MembershipChangeOutcome } from '../../store/replica/membership.ts';

interface Request {
  readonly change: MembershipChange;
  readonly term: number;
  outcome: MembershipChangeOutcome | null;
}

export class MemberRefusalMonitor {
  readonly #isCommitted: (id: LogEntryId) => boolean;
  readonly #waiting = new Set<Request>();
  readonly #causes = new Map<LogEntryId, readonly Request[]>();

  constructor(isCommitted: (id: LogEntryId) => boolean) {
    this.#isCommitted = isCommitted;
  }

  /** Returns the callback for the outcome. */
  requested(
    change: MembershipChange,
    { configuration, role, term }: RaftStatus,
  ): (outcome: MembershipChangeOutcome) => void {
    const request: Request = { change, term, outcome: null };
    // A leader promotes a joining learner without any request.
    const isAutomatic =
      change.type === 'promote' && configuration.joining?.includes(change.id) === true;
    if (role === 'leader' && !isAutomatic && !fulfils(configuration, change)) {
      this.#waiting.add(request);
    }
    return (outcome) => {
      request.outcome = outcome;
      this.#waiting.delete(request);
    };
  }

  appended(at: LogEntryId, configuration: MembershipConfiguration): void {
    const causes = [...this.#waiting].filter(
      ({ change, term }) => term === at.term && fulfils(configuration, change),
    );
    for (const request of causes) this.#waiting.delete(request);
    if (causes.length > 0) this.#causes.set(at, causes);
  }

  checkEnd(): void {
    for (const [at, causes] of this.#causes) {
      if (!causes.every(isRefused)) continue;
      assert(!this.#isCommitted(at), 'an attempt that a node has refused is never applied', () => ({
        at,
        causes,
      }));
    }
  }
}

const isRefused = ({ outcome }: Request): boolean =>
  outcome?.ok === false && new RpcError(outcome.error).outcome === 'definite';

function fulfils(
  { addresses, learners, voters }: MembershipConfiguration,
  change: MembershipChange,
): boolean {
  if (change.type === 'update') return addresses?.[change.id] === change.url;
  if (change.type === 'promote') return voters.includes(change.id);
  const isMember = voters.includes(change.id) || learners.includes(change.id);
  return change.type === 'add' ? isMember : !isMember;
}
