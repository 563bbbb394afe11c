/** Reads files that contain a token or a private key, and checks which other users can read them. */
import { closeSync, fstatSync, lstatSync, openSync, readFileSync } from 'node:fs';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { editedText } from '../../base/text/edited-text.ts';

export interface CheckedSecretFile {
  /** Content of the file with a token or a private key; null if `problem` is set. */
  readonly text: string | null;
  readonly problem: string | null;
  readonly warning: string | null;
}

const READABLE_BY_OTHERS = 0o007;
const OPEN_TO_GROUP = 0o070;
const ROOT_UID = 0;

/**
 * Reads a file with a token or a private key. `problem` is `open-to-others` if all users can read the file; otherwise it is a
 * sentence. A symbolic link and a file that a group can read cause only a warning, since container platforms and secret managers
 * create such files.
 */
export function readSecretFile(path: string): CheckedSecretFile {
  let descriptor: number;
  try {
    descriptor = openSync(path, 'r');
  } catch (error) {
    return refused(`cannot read the secret ${path}: ${errorMessageOf(error)}`);
  }
  try {
    const { mode, uid } = fstatSync(descriptor);
    const self = process.getuid?.() ?? uid;
    if ((mode & READABLE_BY_OTHERS) !== 0) return refused('open-to-others');
    if (uid !== self && uid !== ROOT_UID) return refused(`${path} belongs to another user`);
    const text = editedText(readFileSync(descriptor)).trim();
    const isLink = lstatSync(path).isSymbolicLink();
    const traits = [...(isLink ? ['is a link'] : []), ...((mode & OPEN_TO_GROUP) === 0 ? [] : ['is open to its group'])];
    return { text, problem: null, warning: traits.length === 0 ? null : `the secret ${path} ${traits.join(' and ')}` };
  } catch (error) {
    return refused(`cannot read the secret ${path}: ${errorMessageOf(error)}`);
  } finally {
    closeSync(descriptor);
  }
}

const refused = (problem: string): CheckedSecretFile => ({ text: null, problem, warning: null });
