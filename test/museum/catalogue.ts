import type { Bug } from './bug.ts';
import { ANY_KEYS_BUGS } from './bugs/any-keys.ts';
import { BATCH_BUGS } from './bugs/batches.ts';
import { CHECKER_BUGS } from './bugs/checker.ts';
import { CLIENT_BUGS } from './bugs/client.ts';
import { CLUSTER_BUGS } from './bugs/clusters.ts';
import { DEFINITE_ERROR_BUGS } from './bugs/definite-errors.ts';
import { DISK_BUGS } from './bugs/disks.ts';
import { EDGE_BUGS } from './bugs/edges.ts';
import { ELECTION_BUGS } from './bugs/elections.ts';
import { ETCD_API_BUGS } from './bugs/etcd-api.ts';
import { EXPIRING_LEASE_BUGS } from './bugs/expiring-leases.ts';
import { EXPIRY_BUGS } from './bugs/expiry.ts';
import { FALSE_MESSAGE_BUGS } from './bugs/false-messages.ts';
import { LEASE_BUGS } from './bugs/leases.ts';
import { LEVEL_BUGS } from './bugs/levels.ts';
import { LOST_DISK_BUGS } from './bugs/lost-disks.ts';
import { MEMBERSHIP_BUGS } from './bugs/membership.ts';
import { PRESSURE_BUGS } from './bugs/pressure.ts';
import { RECOVERY_BUGS } from './bugs/recovery.ts';
import { REPAIR_BUGS } from './bugs/repair.ts';
import { REPLICATION_BUGS } from './bugs/replication.ts';
import { SNAPSHOT_BUGS } from './bugs/snapshots.ts';
import { STORAGE_BUGS } from './bugs/storage.ts';
import { STORE_BUGS } from './bugs/store.ts';
import { TRANSACTION_BUGS } from './bugs/transactions.ts';
import { WIRE_BUGS } from './bugs/wire.ts';

export const BUGS: readonly Bug[] = [
  ...ELECTION_BUGS,
  ...LEASE_BUGS,
  ...EXPIRING_LEASE_BUGS,
  ...REPLICATION_BUGS,
  ...FALSE_MESSAGE_BUGS,
  ...STORE_BUGS,
  ...TRANSACTION_BUGS,
  ...STORAGE_BUGS,
  ...REPAIR_BUGS,
  ...MEMBERSHIP_BUGS,
  ...LOST_DISK_BUGS,
  ...DISK_BUGS,
  ...RECOVERY_BUGS,
  ...EDGE_BUGS,
  ...SNAPSHOT_BUGS,
  ...WIRE_BUGS,
  ...PRESSURE_BUGS,
  ...CLIENT_BUGS,
  ...ETCD_API_BUGS,
  ...BATCH_BUGS,
  ...LEVEL_BUGS,
  ...EXPIRY_BUGS,
  ...DEFINITE_ERROR_BUGS,
  ...ANY_KEYS_BUGS,
  ...CLUSTER_BUGS,
  ...CHECKER_BUGS,
];
