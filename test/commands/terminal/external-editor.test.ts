import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { editInExternalEditor } from '../../../src/commands/terminal/external-editor.ts';

/** An editor that is a shell script; the file is `$1`. */
const edit = (text: string, script: string) =>
  editInExternalEditor(text, {
    PATH: process.env['PATH'],
    VISUAL: `sh -c '${script}' editor`,
    EDITOR: 'false',
  });

describe('the external editor', () => {
  it('adds no final newline, and keeps one that was there', async () => {
    expect(await edit('a', 'echo b >> "$1"')).toEqual({ text: 'ab' });
    expect(await edit('a\n', 'echo b >> "$1"')).toEqual({ text: 'a\nb\n' });
  });

  it.each(['', 'cd / && A=1 '])(
    'ends the editor, and waits for it (prefix: "%s")',
    async (prefix) => {
      using folder = mkdtempDisposableSync(join(tmpdir(), 'raftkv-editor-'));
      const log = join(folder.path, 'log');
      const script = `trap "cat $1 >${log}; exit" TERM; : >${log}; sleep 5 & wait`;
      const env = { PATH: process.env['PATH'], VISUAL: `${prefix}sh -c '${script}' editor` };
      const closing = new AbortController();
      const outcome = editInExternalEditor('still there', env, closing.signal);
      await expect.poll(() => existsSync(log)).toBe(true);
      closing.abort();

      expect(await outcome).toEqual({ problem: 'The edit was interrupted.' });
      expect(readFileSync(log, 'utf8')).toBe('still there');
    },
  );

  it('keeps a byte-order mark and the line ends of a value', async () => {
    expect(await edit('\ufeffa\r\n', 'echo b >> "$1"')).toEqual({ text: '\ufeffa\r\nb\n' });
  });

  it('suggests --wait for an editor that returns at once without a change', async () => {
    expect(await edit('a', 'true')).toEqual({ problem: expect.stringContaining('--wait') });
  });

  it('leaves no file behind', async () => {
    const outcome = await edit('secret', 'echo "$1" > "$1"');
    expect(
      'text' in outcome && outcome.text.endsWith('value.txt') && !existsSync(outcome.text),
    ).toBe(true);
  });

  it.each([
    ['deploy/app.YAML', '{a: 1}', 'value.yaml'],
    ['notes.md', 'a', 'value.md'],
    ['run.bat', 'a', 'value.txt'],
    ['a.yaml"; b', '{}', 'value.json'],
  ])('names the file of the key %s with a known ending only', async (key, text, name) => {
    const env = { PATH: process.env['PATH'], VISUAL: `sh -c 'basename "$1" > "$1"' editor` };
    expect(await editInExternalEditor(text, env, undefined, key)).toEqual({ text: name });
  });

  it('saves nothing if the editor fails', async () => {
    expect(await edit('a', 'exit 3')).toEqual({ problem: expect.stringContaining('exit code 3') });
  });

  it('returns a result that is not UTF-8 only as a draft', async () => {
    expect(await edit('a', 'printf "caf\\351 au lait\\n" > "$1"')).toEqual({
      problem: expect.stringContaining('did not save it as UTF-8'),
      draft: 'caf\ufffd au lait',
    });
  });
});
