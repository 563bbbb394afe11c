/**
 * Edits a text in `$VISUAL`, `$EDITOR` or vi (Notepad on Windows), in that order. The caller
 * releases the terminal meanwhile.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withCallerValues } from '../../base/caller-environment.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { POSIX_SHELL } from '../../base/platform.ts';
import { decodeUtf8 } from '../../base/text/decoding.ts';
import { listProcesses, trySignal } from '../../hosting/system/process-table.ts';
import { createTemporaryFolder } from '../../hosting/system/temporary.ts';
import type { EditorOutcome } from '../keys/value-edit.ts';
import { lendKeyboard } from './interrupt.ts';

const NOT_FOUND = 127;
/** A shell runs a trap only when its current command has ended. */
const EXIT_AFTER_EDITOR = "trap 'exit 1' TERM HUP";
/**
 * An editor that returns sooner than a person could close it has probably opened a window and not
 * waited for it.
 */
const AT_ONCE_MS = 1_500;

/**
 * Endings by which editors choose their colours and indentation. The list is fixed, because a key is
 * untrusted text, and the file's name becomes part of a shell command.
 */
const TEXT_ENDING =
  /\.(?:cfg|conf|css|csv|env|hcl|html|ini|json|md|properties|sql|toml|tsv|txt|xml|yaml|yml)$/i;

function nameFile(text: string, key: string): string {
  const ending = TEXT_ENDING.exec(key)?.[0].toLowerCase();
  return `value${ending ?? (/^\s*[[{]/.test(text) ? '.json' : '.txt')}`;
}

/** Editors end the last line, which must not change a value without a final newline. */
function keepEnding(original: string, edited: string): string {
  return original.endsWith('\n') ? edited : edited.replace(/\r?\n$/, '');
}

/** The shell passes no signal on, and its process group is that of this program. */
async function endEditor(shell: ChildProcess): Promise<void> {
  shell.kill();
  if (POSIX_SHELL === null) return;

  const processes = await listProcesses().catch(() => []);
  for (const { pid, parent } of processes) {
    if (parent === shell.pid) trySignal(pid, 'SIGTERM');
  }
}

/**
 * Never rejects. The file is private, and is deleted afterwards: values may be secrets. `signal`
 * ends the editor, and the result waits for that, so that the editor can restore the terminal.
 */
export async function editInExternalEditor(
  text: string,
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
  key = '',
): Promise<EditorOutcome> {
  const editor = env['VISUAL'] || env['EDITOR'] || (POSIX_SHELL === null ? 'notepad' : 'vi');
  using _ = lendKeyboard();
  try {
    using folder = createTemporaryFolder(join(tmpdir(), 'raftkv-edit'));
    const file = join(folder.path, nameFile(text, key));
    await writeFile(file, text, { mode: 0o600 });
    signal?.throwIfAborted();
    // As in git, the variable is a shell command, so it may have arguments: `code --wait`.
    const startedAt = performance.now();
    const options = { stdio: 'inherit', env: withCallerValues(env) } as const;
    const child =
      POSIX_SHELL === null
        ? spawn(`${editor} "${file}"`, { ...options, shell: true })
        : spawn(POSIX_SHELL, ['-c', `${EXIT_AFTER_EDITOR}; ${editor} "$@"`, 'sh', file], options);
    using _listener = signal && addAbortListener(signal, () => void endEditor(child));
    const [code, killedBy] = await once(child, 'exit');
    signal?.throwIfAborted();
    if (code === NOT_FOUND) {
      return { problem: `The editor "${editor}" was not found: set VISUAL or EDITOR.` };
    }
    if (code !== 0) {
      return { problem: `The editor "${editor}" ended with ${killedBy ?? `exit code ${code}`}.` };
    }

    const bytes = await readFile(file);
    const edited = decodeUtf8(bytes);
    if (edited === null) {
      return {
        problem: 'The editor did not save it as UTF-8. Correct each \ufffd in the draft.',
        draft: keepEnding(text, bytes.toString()),
      };
    }
    if (edited === text && performance.now() - startedAt < AT_ONCE_MS) {
      return {
        problem: 'The editor returned at once. If it opens a window, add --wait to VISUAL.',
      };
    }
    return { text: keepEnding(text, edited) };
  } catch (error) {
    if (signal?.aborted) return { problem: 'The edit was interrupted.' };
    return { problem: `The value cannot be edited: ${errorMessageOf(error)}.` };
  }
}
