/** The text of a value while it is edited, in the console or in the user's editor. */

import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import {
  compactJson,
  findCompactLayout,
  findJsonSyntaxError,
  indentJson,
  type JsonLayout,
} from '../../base/text/json-layout.ts';
import { parseKubernetesObjectName } from '../../base/text/kubernetes-object.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';

export interface Draft {
  /** The version from which the edit began; null for a new key. */
  readonly base: KeyValue | null;
  /** For JSON that is stored on one line, and edited on several. */
  readonly layout: JsonLayout | null;
  readonly text: string;
}

export type EditorOutcome =
  | { readonly text: string }
  | {
      readonly problem: string;
      /** What the user has written, if it must be corrected before it is saved. */
      readonly draft?: string;
    };

/** The user's editor, and the edits of one shell that are not saved, by key. */
export interface ValueEditor {
  open(text: string, key: string): Promise<EditorOutcome>;
  readonly drafts: Map<string, Draft>;
}

/** Null if the value can be edited as text. */
export function findEditProblem(value: string, clusterFlags: TypedFlags = {}): string | null {
  if (parseKubernetesObjectName(value) !== null) {
    return 'This is a Kubernetes object: change it with kubectl edit.';
  }
  if (!isNonUtf8ByteText(value)) return null;
  return `This value is not text. In a terminal: ${formatLine('argv', 'put', ['KEY', '-'], clusterFlags)} < FILE`;
}

export function beginDraft(base: KeyValue | null): Draft {
  const value = base?.value ?? '';
  const layout = findCompactLayout(value);
  return { base, layout, text: layout === null ? value : indentJson(value).join('\n') };
}

/**
 * Text that is not valid JSON is stored as it was typed, since its strings cannot be told from its
 * indentation.
 */
export const valueOfDraft = ({ layout, text }: Draft): string =>
  layout !== null && findJsonSyntaxError(text) === null ? compactJson(text, layout) : text;

export function findJsonWarning({ base, text }: Draft): string | null {
  const problem =
    base !== null && findJsonSyntaxError(base.value) === null ? findJsonSyntaxError(text) : null;
  return problem === null
    ? null
    : `The stored value is valid JSON, and yours is not: ${problem.replace(/\s+/g, ' ')}`;
}
