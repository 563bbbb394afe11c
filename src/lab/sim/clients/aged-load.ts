/**
 * Ages a cluster before its faults begin: short programs fill the table of sessions, the room for
 * replies and the history, and end. After the faults, a new client must be served as on a new
 * cluster.
 */
import { assert } from '../../../base/assert.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { AGED_SESSION_LIMITS } from './aged-limits.ts';
import { ClientMachine, type RequestTap } from './client-machine.ts';

const PROGRAMS_AT_ONCE = 8;
const LEFT_UNITS = 100;
const LIVE_UNITS = 1_500;
const CALL = { deadlineMs: LIMITS.maxRequestDeadlineMs };

export class AgedLoad {
  readonly #machine: ClientMachine;

  constructor(cluster: SimCluster, random: RandomSource) {
    this.#machine = new ClientMachine(cluster, 'jobs', random);
  }

  async age(): Promise<void> {
    const runPrograms = async (key: string): Promise<void> => {
      const valueOfRun = (run: number): string => `${key}.${run}`.padEnd(LEFT_UNITS, '.');
      for (let run = 0; run < AGED_SESSION_LIMITS.sessions / PROGRAMS_AT_ONCE; run += 1) {
        const kv = this.#machine.connect();
        await kv
          .cas(key, run === 0 ? null : valueOfRun(run - 1), valueOfRun(run), CALL)
          .catch(kindOf);
        kv.close();
      }
    };

    await Promise.all(
      Array.from({ length: PROGRAMS_AT_ONCE }, (_, at) => runPrograms(`Aged/${at}`)),
    );
  }

  /**
   * The client loses the reply to a swap, and `onLost` may end the leader before the retry. No
   * other client may be writing.
   */
  async checkRetry(onLost: () => void): Promise<void> {
    let isLost = false;
    const loseReply: RequestTap = (_node, send) => async (method, params, timeoutMs) => {
      const response = await send(method, params, timeoutMs);
      if (method !== 'kv.cas' || isLost) return response;
      isLost = true;
      onLost();
      throw new RpcError('UNKNOWN_OUTCOME');
    };

    const kv = this.#machine.connect(loseReply);
    const outcome = await kv
      .cas('Aged/live', null, 'live'.padEnd(LIVE_UNITS, '.'), CALL)
      .then(({ swapped }) => swapped, kindOf);

    kv.close();
    assert(
      outcome === true,
      'ended clients leave room for the replies of a live one',
      () => outcome,
    );
  }
}

function kindOf(error: unknown): string {
  if (error instanceof RpcError) return error.kind;
  throw error;
}
