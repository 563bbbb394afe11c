import { createAccessToken } from '../../hosting/local/folder/directory.ts';
import { loadTokenFile, saveTokenFile } from '../../hosting/system/token-files.ts';
import { TORTURE_PREFIX } from './load.ts';

/** Adds a token for the keys of the load to a cluster's folder, and returns it. */
export async function addLimitedToken(dir: string): Promise<string> {
  const token = createAccessToken().trim();
  const secret = createAccessToken().trim();
  const file = await loadTokenFile(dir, 'limited');
  await saveTokenFile(file, `${file.text}${token} ${secret} limited write ${TORTURE_PREFIX}/\n`);
  return token;
}
