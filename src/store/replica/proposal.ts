/**
 * Decides whether the cluster can carry a command. This happens before it is proposed: a committed
 * entry is always applied.
 */
import { RpcError } from '../../base/errors.ts';
import { exceedsJsonBytes } from '../../base/json-size.ts';
import { LIMITS } from '../../base/limits.ts';
import { hasBinaryKeys } from '../kv/binary-key-text.ts';
import { encodeKvCommand, needsAnyKeysFeature } from '../kv/command-text.ts';
import {
  allOperations,
  type KvCommand,
  needsEtcdFeature,
  needsTransactionFeature,
} from '../kv/commands.ts';
import { MAX_SHORT_COUNT } from '../kv/snapshot-records.ts';
import { withTextBounds } from '../kv/text-bounds.ts';
import {
  ANY_KEYS_FEATURE,
  ETCD_RAFT_FEATURE,
  type Feature,
  TRANSACTIONS_RAFT_FEATURE,
  WIDE_RAFT_FEATURE,
} from '../raft/members/features.ts';
import type { ProposalAdmissionTraits } from './options.ts';

export interface Proposal extends Required<ProposalAdmissionTraits> {
  readonly data: string;
}

/**
 * Throws TOO_LARGE if the command does not fit into a log record. One value always fits; several
 * may not.
 */
export function toProposal(command: KvCommand): Proposal {
  const data = encodeKvCommand(command);
  if (3 * data.length > LIMITS.recordBytes && Buffer.byteLength(data) > LIMITS.recordBytes) {
    const detail = `The keys and values of one write are limited to ${LIMITS.recordBytes} bytes in total, including the log's overhead.`;
    throw new RpcError('TOO_LARGE', { detail });
  }

  const request = command.type === 'open-session' ? null : command.request;
  const sequence = request?.sequence ?? 0;
  const textForm = hasBinaryKeys(data) ? textFormOf(command, sequence) : null;
  return {
    data,
    request,
    textForm,
    opensSession: command.type === 'open-session',
    growsStore: growsStore(command),
    feature: newestFeatureOf(command, data, sequence),
  };
}

function textFormOf(command: KvCommand, sequence: number): Proposal['textForm'] {
  const rounded = withTextBounds(command);
  if (rounded === command) return null;
  const data = encodeKvCommand(rounded);
  const feature = newestFeatureOf(rounded, data, sequence);
  return feature === null || hasBinaryKeys(data) || Buffer.byteLength(data) > LIMITS.recordBytes
    ? null
    : { data, feature };
}

/**
 * A member that has a feature has the older ones too, so only the newest one that a command needs
 * is checked.
 */
function newestFeatureOf(command: KvCommand, data: string, sequence: number): Feature | null {
  if (needsAnyKeysFeature(data)) return ANY_KEYS_FEATURE;
  if (needsEtcdFeature(command)) return ETCD_RAFT_FEATURE;
  if (sequence > MAX_SHORT_COUNT || exceedsJsonBytes(data, LIMITS.entryJsonBytes)) {
    return WIDE_RAFT_FEATURE;
  }
  return needsTransactionFeature(command) ? TRANSACTIONS_RAFT_FEATURE : null;
}

function growsStore(command: KvCommand): boolean {
  if ('compares' in command) return allOperations(command).some(({ type }) => type === 'put');
  return command.type === 'put' || command.type === 'cas' || command.type === 'grant-lease';
}
