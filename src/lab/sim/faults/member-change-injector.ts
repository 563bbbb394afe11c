/**
 * Changes the members of a simulated cluster as an operator would: asks the leader, and retries
 * while there is no leader or another change is in progress.
 */
import { asMillis, type NodeId } from '../../../base/brand.ts';
import type { MembershipChange } from '../../../store/raft/members/change.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { SimNode } from '../machine/node.ts';

/**
 * A change is requested again after this time if there was no leader, or another change was in
 * progress.
 */
const RETRY_MS = 400;
const MAX_ATTEMPTS = 8;
const TIMEOUT_MS = 2_000;

export class SimMemberChangeInjector {
  readonly #cluster: SimCluster;
  readonly #note: (who: string, what: string) => void;
  /** Requests that a simulated leader has not answered, with the process that received each. */
  readonly #unanswered = new Set<{ readonly node: SimNode; readonly life: number }>();
  #isHealed = false;
  #removed: NodeId | null = null;

  constructor(cluster: SimCluster, note: (who: string, what: string) => void) {
    this.#cluster = cluster;
    this.#note = note;
  }

  get hasPendingRequest(): boolean {
    return [...this.#unanswered].some(({ node, life }) => node.life === life);
  }

  /** Stops requesting member changes in the simulated cluster; a running one is completed. */
  heal(): void {
    this.#isHealed = true;
  }

  add(id: NodeId, staysLearner: boolean): void {
    this.#cluster.expectMemberChange();
    this.#cluster.addNode(id).start();
    this.#request(() => ({ type: 'add', id, url: `ws://${id}`, staysLearner }), MAX_ATTEMPTS);
  }

  remove(node: NodeId | 'leader'): void {
    this.#change(node, (id) => ({ type: 'remove', id }));
  }

  promote(id: NodeId, isForced: boolean): void {
    this.#request(() => ({ type: 'promote', id }), MAX_ATTEMPTS, isForced);
  }

  reuseName(): void {
    this.#request(
      () =>
        this.#removed === null
          ? null
          : { type: 'add', id: this.#removed, url: `ws://${this.#removed}`, staysLearner: false },
      MAX_ATTEMPTS,
    );
  }

  update(node: NodeId | 'leader'): void {
    this.#change(node, (id) => ({ type: 'update', id, url: `ws://${id}:8080` }));
  }

  /** If `node` is `leader`, each attempt determines again which node that is. */
  #change(node: NodeId | 'leader', changeOf: (id: NodeId) => MembershipChange): void {
    this.#cluster.expectMemberChange();
    this.#request(() => {
      const id = node === 'leader' ? this.#cluster.leader()?.id : node;
      return id === undefined ? null : changeOf(id);
    }, MAX_ATTEMPTS);
  }

  #request(changeOf: () => MembershipChange | null, attempts: number, isForced = false): void {
    if (this.#isHealed) return;
    const leader = this.#cluster.leader();
    const change = changeOf();
    const again = (): void => {
      if (attempts > 1) {
        this.#cluster.queue.after(RETRY_MS, () => this.#request(changeOf, attempts - 1, isForced));
      }
    };
    if (leader === null || change === null || leader.state !== 'up') {
      again();
      return;
    }

    const request = { node: leader, life: leader.life };
    this.#unanswered.add(request);
    leader.enter(leader.life, () => {
      const { replica } = leader;
      if (replica === null) return;

      const noteOutcome = this.#cluster.referee.membership.refusals.requested(
        change,
        // The status leaves out which learners are joining.
        { ...replica.coreStatus(), configuration: replica.log.configuration },
      );

      replica.members.change({
        change,
        isForced,
        deadline: asMillis(leader.clock.now() + TIMEOUT_MS),
        done: (outcome) => {
          this.#unanswered.delete(request);
          noteOutcome(outcome);
          if (outcome.ok && change.type === 'remove') this.#removed = change.id;
          const word = outcome.ok ? 'done' : (outcome.refusal?.reason ?? outcome.error);
          this.#note('operator', `${change.type} ${change.id}: ${word}`);
          const isOpen =
            !outcome.ok &&
            (outcome.refusal === null || outcome.refusal.reason === 'change-under-way');
          if (isOpen && outcome.error !== 'UNKNOWN_OUTCOME') again();
        },
      });
    });
  }
}
