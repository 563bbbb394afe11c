/** A store of one node with the real state machine behind the fake service: applies at once, and ends no lease by itself. */
import { asLogIndex, asTerm } from '../../src/base/brand.ts';
import { encodeKvCommand } from '../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../src/store/kv/commands.ts';
import type { ReadonlyRevisionHistory } from '../../src/store/kv/history.ts';
import { KvMachine } from '../../src/store/kv/machine.ts';
import type { AppliedCommandReply } from '../../src/store/net/api/service.ts';
import type { LeaseRenewalResult } from '../../src/store/replica/lease-keeper.ts';
import { FakeService } from './fake-service.ts';

export class MachineService extends FakeService {
  readonly machine = new KvMachine();
  #index = 0;

  override async propose(command: KvCommand): Promise<AppliedCommandReply> {
    this.#index += 1;
    const index = asLogIndex(this.#index);
    const { changes, reply } = this.machine.apply(index, encodeKvCommand(command));
    if (changes.length > 0) for (const listener of this.changeListeners) listener();
    return { reply, at: { index, term: asTerm(1) } };
  }

  override async keepAlive(leases: readonly number[]): Promise<readonly LeaseRenewalResult[]> {
    return leases.map((lease) => ({
      lease,
      ttlMs: (this.machine.leases.get(lease)?.ttlMs ?? null) as LeaseRenewalResult['ttlMs'],
    }));
  }

  override store(): KvMachine {
    return this.machine;
  }

  override changes(): ReadonlyRevisionHistory {
    return this.machine.history;
  }
}
