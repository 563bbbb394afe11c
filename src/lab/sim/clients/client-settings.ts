/**
 * What users configure in their clients: a limited token or a full one, and a deadline or a signal
 * to end a call.
 */
import { createSeededRandom } from '../../../base/random.ts';
import type { KeyRule } from '../../../protocol/keys/key-rights.ts';
import type { AccessToken } from '../../../store/net/handshake-authenticator.ts';
import { ETCD_PREFIX, ETCD_PROGRAMS } from '../etcd/etcd-keys.ts';
import { createLimitedToken } from '../machine/host.ts';
import { LAST_WRITE_PREFIX } from './last-write.ts';

interface ClientOptions {
  readonly seed: number;
  readonly clients: number;
  readonly clientsPerSession: number;
  readonly variesClients: boolean;
}

/**
 * The keys of the callers sort before this one. A limited token may not delete a range without an
 * end.
 */
export const CALLER_KEYS_END = 'l';

/** The smallest burst has three writes. */
const MAX_RUNNING_CALLS = 2;

const READS_ALL: KeyRule = { right: 'read', prefix: '' };
const writes = (...prefixes: readonly string[]): readonly KeyRule[] =>
  [...prefixes, LAST_WRITE_PREFIX].map((prefix) => ({ right: 'write', prefix }));

const CALLER_RULES = [READS_ALL, ...writes('k', 'edge')];
const PROGRAM_RULES = writes('Lock/', 'Election/', 'Data/', 'Watched/', 'Ordered/');
const OTHER_RULES = { b1: [READS_ALL, ...writes('Burst/')], p1: PROGRAM_RULES, p2: PROGRAM_RULES };

/** Each choice has its own random stream, so that the other draws of the seed do not change. */
function isChosen({ seed, variesClients }: ClientOptions, choice: string): boolean {
  return variesClients && createSeededRandom(seed).fork(choice).next() < 0.5;
}

/** Returns the tokens of about half of the clients. Each has the name of its client. */
export function drawLimitedTokens(options: ClientOptions): readonly AccessToken[] {
  const { clients, clientsPerSession } = options;
  const callers = Array.from(
    { length: Math.ceil(clients / clientsPerSession) },
    (_, at) => `c${at * clientsPerSession + 1}`,
  );

  return [
    ...callers.map((name) => [name, CALLER_RULES] as const),
    ...Object.entries(OTHER_RULES),
    ...ETCD_PROGRAMS.map((name) => [name, writes(ETCD_PREFIX)] as const),
  ]
    .filter(([name]) => isChosen(options, `token of ${name}`))
    .map(([name, rules]) => createLimitedToken(name, rules));
}

export function endsCallsBySignal(options: ClientOptions, client: string): boolean {
  return isChosen(options, `signals of ${client}`);
}

/**
 * In a quarter of the runs, so few calls may run at once that a burst reaches the client's backlog.
 * In the others, all its writes can be in flight together.
 */
export function drawMaxRunningCalls(options: ClientOptions, client: string): number | undefined {
  const isLowered = ['backlog', 'short backlog'].every((choice) =>
    isChosen(options, `${choice} of ${client}`),
  );
  return isLowered ? MAX_RUNNING_CALLS : undefined;
}
