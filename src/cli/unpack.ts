/** `unpack` writes the files of the package into a new folder. */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { errorMessageOf } from '../base/cluster-error.ts';
import { rename } from '../base/file-system.ts';
import { listPackageFiles, readPackageFile } from '../base/package-files.ts';
import { defaultUnpackFolder } from '../base/text/package-paths.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { printLinesOrJson } from '../commands/terminal/print.ts';
import { reserveDraftFolder } from '../hosting/system/temporary.ts';

/** package.json does not list these. Only the executable has Node's licence. */
const UNLISTED = ['package.json', 'README.md', 'LICENSE', 'LICENSE-node.txt'];

export async function runUnpackCommand({
  io,
  globals,
  args,
}: CliCommandInvocation): Promise<number> {
  const folder = args[0] ?? defaultUnpackFolder();
  const { files }: { readonly files: readonly string[] } = JSON.parse(
    readPackageFile('package.json'),
  );

  const paths = [...files, ...UNLISTED].flatMap(listPackageFiles);
  await prepareParent(folder);
  try {
    await writeFiles(resolve(folder), paths);
  } catch (error) {
    throw new UsageError(`cannot write to ${folder}`, { next: errorMessageOf(error) });
  }

  const licences = paths.filter((path) => /^LICENSE|NOTICES/.test(path));
  const lines = [
    `Wrote ${paths.length} files to ${folder}.`,
    `The manual begins at ${join(folder, 'docs/README.md')}.`,
    `The licences in that folder are ${licences.sort().join(', ')}.`,
  ];

  await printLinesOrJson(io, globals, lines, { dir: resolve(folder), files: paths.length });
  return 0;
}

/** The folder appears only when it is complete, with the usual mode of a new folder. */
async function writeFiles(folder: string, paths: readonly string[]): Promise<void> {
  using draft = reserveDraftFolder(folder);
  for (const path of paths) {
    await mkdir(dirname(join(draft.path, path)), { recursive: true });
    const mode = path.startsWith('bin/') ? 0o777 : 0o666;
    await writeFile(join(draft.path, path), readPackageFile(path, 'latin1'), {
      encoding: 'latin1',
      mode,
    });
  }

  draft.assertIntact();
  await rename(draft.path, folder);
}

async function prepareParent(folder: string): Promise<void> {
  await mkdir(dirname(folder), { recursive: true }).catch((error: unknown) => {
    throw new UsageError(`cannot create ${folder}`, { next: errorMessageOf(error) });
  });
  if (existsSync(folder)) {
    throw new UsageError(`${folder} already exists, and unpack replaces nothing`, {
      next: 'name a new folder, as in: unpack FOLDER',
    });
  }
}
