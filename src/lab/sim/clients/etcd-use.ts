/**
 * Rewrites the operations of simulated clients as commands of etcd's API. Each keeps its meaning,
 * so the linearizability checker takes it in its plain form. The reference model checks the rest of
 * the reply.
 */
import type { RandomSource } from '../../../base/random.ts';
import {
  type EtcdComparison,
  type EtcdStep,
  isReadOnlyTransaction,
  type RowSelection,
  type TransactionOperation,
} from '../../../store/kv/commands.ts';
import type { SimClientRequest } from './history.ts';
import type { SimClientObservations } from './store-use.ts';

const EVERY_REVISION = [0, Number.MAX_SAFE_INTEGER] as const;
const ORDERS: readonly RowSelection['sortBy'][] = [
  'key',
  'version',
  'create-revision',
  'mod-revision',
  'value',
];

/** `unique` is a number that no other operation of the run has. */
export function inEtcdForm(
  action: SimClientRequest,
  known: SimClientObservations,
  unique: number,
  random: RandomSource,
): SimClientRequest {
  if (random.next() < 0.3) return action;
  if (action.type === 'grant-lease') {
    return { ...action, alias: String(2n ** 63n - 1n - BigInt(unique)) };
  }
  if (action.type !== 'transaction' || isReadOnlyTransaction({ ...action, request: null })) {
    return action;
  }

  const steps = (operations: readonly TransactionOperation[]) =>
    operations.map((it) => stepOf(it, known, random));

  // No key is between `key` and this end.
  const compares = action.compares.map((it) =>
    random.next() < 0.5 ? it : { ...it, end: `${it.key}!` },
  );

  return {
    ...action,
    etcd: { compares, success: steps(action.success), failure: steps(action.failure) },
  };
}

function stepOf(
  operation: TransactionOperation,
  known: SimClientObservations,
  random: RandomSource,
): EtcdStep {
  if (random.next() < 0.2) {
    const compare: EtcdComparison = {
      key: 'k',
      end: null,
      target: 'version',
      result: 'less',
      operand: random.integer(1, 30),
    };
    const one = stepOf(operation, known, random);
    const other = stepOf(operation, known, random);
    return { type: 'nested', compares: [compare], success: [one], failure: [other] };
  }
  if (operation.type === 'delete') return operation;
  if (operation.type === 'range') {
    const sortBy = ORDERS[random.integer(0, ORDERS.length)] ?? 'key';
    return {
      ...operation,
      selection: { sortBy, created: EVERY_REVISION, modified: EVERY_REVISION },
    };
  }

  const { key, lease } = operation;
  const publicLease = lease === null ? '0' : (known.alias ?? String(lease));
  const put = lease === null ? operation : { ...operation, lease: null, publicLease };
  if (random.next() < 0.5) return put;

  const hasThatLease: readonly EtcdComparison[] = [
    { key, target: 'version', result: 'greater', operand: 0 },
    { key, target: 'public-lease', result: 'equal', operand: publicLease },
  ];

  return {
    type: 'nested',
    compares: hasThatLease,
    success: [{ ...operation, lease: null, keepsLease: true }],
    failure: [put],
  };
}
