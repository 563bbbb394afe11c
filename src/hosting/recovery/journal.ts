/**
 * The journal that marks each data folder while a recovery replaces its contents
 * (store/offline/replace-data.ts).
 */
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fsyncDir } from '../../base/file-system.ts';
import { RECOVERY_JOURNAL } from '../../protocol/process/file-names.ts';
import { discardDraft } from '../../store/offline/replace-data.ts';
import { replacePrivateFile } from '../system/private-files.ts';

export async function readJournal(dataDirs: readonly string[]): Promise<string | null> {
  const path = dataDirs.map((dir) => join(dir, RECOVERY_JOURNAL)).find(existsSync);
  return path === undefined ? null : readFile(path, 'utf8');
}

export function writeJournal(dataDir: string, text: string): Promise<void> {
  return replacePrivateFile(join(dataDir, RECOVERY_JOURNAL), text, { durable: true });
}

export async function deleteJournal(dataDir: string): Promise<void> {
  await discardDraft(dataDir);
  await rm(join(dataDir, RECOVERY_JOURNAL), { force: true });
  await fsyncDir(dataDir);
}
