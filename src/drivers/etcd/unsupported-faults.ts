/** The faults that do not work on local members of etcd, and why. */
import type { ClusterAction } from '../../cluster/actions.ts';
import type { FaultLimits } from '../../cluster/driver.ts';

const CLIENTS =
  "this store's nodes inject it into their own client connections, and etcd has no such switch";

const FAULT_REASONS: Readonly<Record<string, string>> = {
  disk: "this store's nodes inject it into their own disk calls, and etcd has no such switch. Try pause for a member that hangs",
  clock: "this store's nodes inject it into their own clock, and etcd has no such switch",
  stall:
    "this store's nodes block their own event loop, and etcd has no such switch. Try pause with --for",
  'power-loss':
    'it needs a log of the unsynced disk operations, which etcd does not keep. Try kill',
  rot: "it damages this store's log format, and etcd has another one",
  'client-link': CLIENTS,
  'lose-reply': CLIENTS,
};

const STREAMS =
  'the proxy between the members forwards whole streams, and does not see single messages. Try cut or --delay';

function explainFaultOnEtcd(name: string): string | null {
  const reason = FAULT_REASONS[name];
  return reason === undefined ? null : `${name} does not work on etcd: ${reason}`;
}

const explainLinkOptionOnEtcd = (option: string): string =>
  `${option} does not work on etcd: ${STREAMS}`;

function findEtcdRefusal(action: ClusterAction): string | null {
  if (action.type !== 'link') return explainFaultOnEtcd(action.type);
  if (action.drop > 0 && action.drop < 1) return explainLinkOptionOnEtcd('--drop below 100%');
  if (action.duplicate > 0) return explainLinkOptionOnEtcd('--duplicate');
  return action.only === undefined ? null : explainLinkOptionOnEtcd('--only');
}

export const ETCD_FAULT_LIMITS: FaultLimits = {
  hasStreamLinks: true,
  explainKind: explainFaultOnEtcd,
  explainAction: findEtcdRefusal,
};
