import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import type { ExitCause } from '../../protocol/process/exit-causes.ts';

/** Errors of a node's disk or of its data files. The message names the file and the next step. */
export type StorageErrorKind =
  'corrupt' | 'suspect' | 'vote' | 'version' | 'full' | 'io' | 'locked' | 'foreign';

const RECOVER =
  '`raftkv-tui recover`, followed by the folder of node.json unless the cluster is local';

const LAST_RESORT = `Run ${RECOVER}. It uses the intact entries where it can, and first says what is lost. You can also restore a backup, or run \`raftkv-tui node --config FILE --accept-data-loss\` once, where FILE is its node.json. The log then ends before the damage, and the later entries are moved to quarantine/.`;

const LOSS_KINDS: readonly StorageErrorKind[] = ['corrupt', 'suspect', 'vote'];

const NEXT_STEP: Readonly<Record<StorageErrorKind, string>> = {
  corrupt: `Nothing was changed, and no other node has the lost entries. ${LAST_RESORT}`,
  suspect: `Nothing was changed. It is unknown whether these bytes were ever acknowledged. ${LAST_RESORT}`,
  vote: `Nothing was changed. If the other nodes serve, \`raftkv-tui refill NODE\` gives this one their data. If they cannot, stop them and run ${RECOVER}. Only a single-node cluster may use \`raftkv-tui node --config FILE --accept-data-loss\` instead.`,
  version: 'Start the node with the version of this program that wrote it.',
  full: 'Free some space, then start the node again. No acknowledged write is lost.',
  io: 'Check the disk and the permissions of the directory, then start the node again. It verifies its data before it serves.',
  locked: 'Stop the other process first, or use another directory.',
  foreign: 'Point the node at its own directory.',
};

/**
 * A node does not know how commands select its cluster, so the commands of a local one fill that
 * in.
 */
export function withLocalCommands(
  message: string,
  node: string,
  lineOf: (command: string) => string,
): string {
  return message
    .replace(RECOVER, () => `\`${lineOf('recover')}\``)
    .replace('raftkv-tui refill NODE', () => lineOf(`refill ${node}`));
}

/**
 * Matches the next steps that end in LAST_RESORT, in every release, and also in a text that was
 * shortened.
 */
const LOSS_ADVICE =
  /\. Nothing was changed(?:, and no other node|\. It is unknown).*?(?:moved to quarantine\/\.|$)/g;

/**
 * That advice is for an only voter that cannot start. It is wrong in the errors of a node that
 * runs.
 */
export const withoutLossAdvice = (message: string): string => message.replace(LOSS_ADVICE, '');

interface StorageErrorParts {
  readonly kind: StorageErrorKind;
  readonly file: string;
  /** Offset of the problem in the file, in bytes; null if the whole file is affected. */
  readonly offset: number | null;
  readonly detail: string;
  /** Replaces the usual next step for this kind. */
  readonly nextStep?: string;
  /** The code of the system call that has failed. */
  readonly systemCode?: string;
  /** Set if the file ends within a snapshot. */
  readonly isCutShort?: boolean;
}

/**
 * An error of the disk or its files, after which a node's storage must not be used. The failed
 * operation is never retried, since the kernel may mark pages clean after a failed sync (ATC'20).
 */
export class StorageError extends Error {
  override readonly name: string = 'StorageError';
  readonly kind: StorageErrorKind;
  readonly file: string;
  readonly offset: number | null;
  readonly detail: string;
  readonly systemCode: string | undefined;
  readonly isCutShort: boolean;
  /** Whether the next step is to give up lost entries or a lost vote. */
  readonly offersDataLoss: boolean;

  constructor(parts: StorageErrorParts) {
    const { kind, file, offset, detail, nextStep = NEXT_STEP[kind] } = parts;
    super(`${file}${offset === null ? '' : ` at byte ${offset}`}: ${detail}. ${nextStep}`);
    this.kind = kind;
    this.file = file;
    this.offset = offset;
    this.detail = detail;
    this.systemCode = parts.systemCode;
    this.isCutShort = parts.isCutShort ?? false;
    this.offersDataLoss = parts.nextStep === undefined && LOSS_KINDS.includes(kind);
  }
}

export function exitCauseOf(error: unknown): ExitCause | undefined {
  const isStorage = error instanceof StorageError;
  if (isStorage && error.offersDataLoss) return 'refused-data';
  const code = isStorage ? error.systemCode : systemErrorCodeOf(error);
  return code === 'EIO' ? 'disk-error' : undefined;
}

/** Disk full, user quota exceeded, or maximum file size reached. */
const NO_ROOM: readonly string[] = ['ENOSPC', 'EDQUOT', 'EFBIG'];

export const isOutOfRoom = (error: unknown): boolean =>
  NO_ROOM.includes(systemErrorCodeOf(error) ?? '');

export function toStorageError(error: Error, file: string): StorageError {
  if (error instanceof StorageError) return error;
  const code = systemErrorCodeOf(error) ?? '';
  const kind = isOutOfRoom(error) ? 'full' : 'io';
  const detail = code === 'ELOOP' ? 'it is a symbolic link, which is refused' : error.message;
  return new StorageError({ kind, file, offset: null, detail, systemCode: code });
}
