/** An edit of one value. It is saved only if the key is still as the user saw it. */

import { isNonUtf8ByteText } from '../../../base/byte-text.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import { escapeForTerminal } from '../../../base/safe.ts';
import { parseKubernetesObjectName } from '../../../base/text/kubernetes-object.ts';
import type { KvClient } from '../../../client/kv-client.ts';
import { commandResultFromError } from '../../../ops/commands/failure.ts';
import type { LineEditorState } from '../../../ops/shell/line-editor.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';

export interface KeyEdit {
  readonly type: 'edit';
  readonly key: string;
  readonly purpose: 'edit' | 'restore';
  /** The version that the edit replaces; null if the key must not exist. */
  readonly base: KeyValue | null;
  readonly line: LineEditorState;
  /** `busy`: the external editor runs, or the value is being saved. */
  readonly stage: 'typing' | 'busy' | 'confirm' | 'conflict' | 'failed';
  /** Says what happened, or what Enter will do. */
  readonly notice: string;
  /** The text that the user was warned is not JSON. */
  readonly warnedText: string | null;
  /** When the stage began, in monotonic milliseconds. */
  readonly since: number;
}

export type SaveOutcome =
  | { readonly type: 'saved'; readonly revision: number }
  | { readonly type: 'conflict'; readonly current: KeyValue | null }
  | { readonly type: 'failed'; readonly problem: string };

/** Writes `value` if the key is still at the revision of `base`, and keeps its lease. Never rejects. */
export async function saveValue(kv: KvClient, key: string, base: KeyValue | null, value: string): Promise<SaveOutcome> {
  try {
    if (!kv.hasTransactions) return await swapValue(kv, key, base, value);
    const { succeeded, revision, results } = await kv.transaction({
      compare: [{ key, modRevision: base?.modRevision ?? 0 }],
      success: [{ put: key, value, ...(base?.lease !== undefined && { lease: base.lease }) }],
      failure: [{ get: key }],
    });
    return succeeded ? { type: 'saved', revision } : { type: 'conflict', current: results[0]?.kv ?? null };
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'UPGRADE_NEEDED') return swapValue(kv, key, base, value).catch(toFailure);
    return toFailure(error);
  }
}

/** A store without transactions has no leases, and compares values. */
async function swapValue(kv: KvClient, key: string, base: KeyValue | null, value: string): Promise<SaveOutcome> {
  const { swapped, revision } = await kv.cas(key, base?.value ?? null, value);
  return swapped ? { type: 'saved', revision } : { type: 'conflict', current: (await kv.get(key)).kv };
}

function toFailure(error: unknown): SaveOutcome {
  return { type: 'failed', problem: commandResultFromError(error, true).lines[0] ?? 'The value was not saved.' };
}

const MAX_INLINE_UNITS = 8_192;

/** Whether a value can be edited on one line, where it looks exactly as it is. A hidden Kubernetes Secret cannot. */
export const isInlineValue = (value: string): boolean =>
  value.length <= MAX_INLINE_UNITS && escapeForTerminal(value) === value && parseKubernetesObjectName(value) === null;

export const isEditableValue = (value: string): boolean => !isNonUtf8ByteText(value) && parseKubernetesObjectName(value) === null;

/** While the user types in a value of several lines, Enter begins a new line. Otherwise it saves. */
export const entersNewLine = ({ stage, base, line }: KeyEdit): boolean =>
  stage === 'typing' && (line.text.includes('\n') || base?.value.includes('\n') === true);

/** Null if the text is valid JSON. */
export function findJsonProblem(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return errorMessageOf(error);
  }
}
