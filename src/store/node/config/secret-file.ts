/**
 * Reads files that contain a token or a private key, and checks which other users can read them.
 */

import { closeSync, fstatSync, lstatSync, openSync, statSync } from 'node:fs';
import { readBoundedFile } from '../../../base/bounded-read.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { accessBitsOf } from '../../../base/file-system.ts';
import { isOnReadOnlyMount } from '../../../base/platform.ts';
import { credentialText } from '../../../base/text/edited-text.ts';
import { MAX_TOKEN_FILE_BYTES } from './access-tokens.ts';

export interface CheckedSecretFile {
  /** Content of the file with a token or a private key; null if `problem` is set. */
  readonly text: string | null;
  readonly problem: string | null;
  readonly warning: string | null;
  /** Whether the last line lacks its line break, which `text` does not show. */
  readonly endsWithinLine?: boolean;
}

const OPEN_TO_OTHERS = 0o007;
const WRITABLE_BY_OTHERS = 0o002;
const OPEN_TO_GROUP = 0o070;
const ROOT_UID = 0;
/** The largest token file in UTF-16. A private key is much smaller. */
const MAX_BYTES = 2 * MAX_TOKEN_FILE_BYTES;

/**
 * Reads a file with a token or a private key. `problem` is `open-to-others` if all users can read
 * the file; otherwise it is a sentence. A symbolic link and a file that a group can read cause only
 * a warning, since container platforms and secret managers create such files. On a read-only mount,
 * the platform has chosen the owner and the mode, and this user cannot correct them. Any owner is
 * then accepted, and so is mode 0644, the default of Kubernetes.
 */
export function readSecretFile(
  path: string,
  { anyOwner = false }: { readonly anyOwner?: boolean } = {},
): CheckedSecretFile {
  let descriptor: number;
  try {
    descriptor = openSync(path, 'r');
  } catch (error) {
    return refused(`cannot read the secret ${path}: ${errorMessageOf(error)}`);
  }

  try {
    const stats = fstatSync(descriptor);
    // Docker creates a folder in place of a missing file that it is asked to mount.
    if (stats.isDirectory()) return refused(`${path} is a folder, not a file`);
    const mode = accessBitsOf(stats);
    const uid = stats.uid;
    const self = process.getuid?.() ?? uid;
    const isMounted = isOnReadOnlyMount(descriptor);
    if ((mode & (isMounted ? WRITABLE_BY_OTHERS : OPEN_TO_OTHERS)) !== 0) {
      return refused('open-to-others');
    }
    const hasTrustedOwner = anyOwner || isMounted || uid === self || uid === ROOT_UID;
    if (!hasTrustedOwner) return refused(`${path} belongs to another user`);
    const bytes = readBoundedFile(descriptor, MAX_BYTES);
    if (bytes === null) return refused(`${path} is too large for a token file or a private key`);

    const whole = credentialText(bytes);
    const contents = {
      text: whole.trimEnd(),
      endsWithinLine: whole.slice(whole.lastIndexOf('\n') + 1).trim() !== '',
    };
    if (isMounted) {
      const warning =
        (mode & OPEN_TO_OTHERS) === 0
          ? null
          : `the secret ${path} is open to all users who can see its mount`;
      return { ...contents, problem: null, warning };
    }
    const isLink = lstatSync(path).isSymbolicLink();
    const traits = [
      ...(isLink ? ['is a link'] : []),
      ...((mode & OPEN_TO_GROUP) === 0 ? [] : ['is open to its group']),
    ];
    return {
      ...contents,
      problem: null,
      warning: traits.length === 0 ? null : `the secret ${path} ${traits.join(' and ')}`,
    };
  } catch (error) {
    return refused(`cannot read the secret ${path}: ${errorMessageOf(error)}`);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * A text that changes when the file behind `path` is written, replaced, removed, or gets another
 * owner or mode.
 */
export function versionOfFile(path: string): string {
  try {
    const { ctimeMs, dev, ino, size } = statSync(path);
    return [dev, ino, size, ctimeMs].join();
  } catch {
    return 'missing';
  }
}

const refused = (problem: string): CheckedSecretFile => ({ text: null, problem, warning: null });
