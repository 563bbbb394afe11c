/** Checks and writes the file of the user's preferences. */

import { mkdirSync } from 'node:fs';
import Conf from 'conf';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../base/cluster-error.ts';
import { UsageError } from '../base/usage-error.ts';
import {
  CLI_CONFIG_FILE_BASENAME,
  type Environment,
  findJsonFileProblem,
  readPreferenceFile,
  settingLineNumber,
  USER_SETTING_SCHEMAS,
  userConfigDir,
  userSettingsPath,
} from '../commands/terminal/settings-file.ts';
import { describeWriteError } from '../commands/typed-path.ts';
import { withClusterFolderLock } from '../hosting/local/folder/control-lock.ts';

export type SettingValues = Record<string, unknown>;

/** Creates the folder if the file is missing. */
function openStore(env: Environment): Conf<SettingValues> {
  const rules = Object.entries(USER_SETTING_SCHEMAS).map(
    ([name, { summary: _, ...rule }]) => [name, rule] as const,
  );

  const schema = {
    ...Object.fromEntries(rules),
    clusters: { type: 'object' },
    keys: { type: 'object', additionalProperties: { type: 'string' } },
  } as const;

  return new Conf<SettingValues>({
    projectName: 'raftkv-tui',
    cwd: userConfigDir(env),
    configName: CLI_CONFIG_FILE_BASENAME,
    configFileMode: 0o600,
    schema,
    // `conf` passes the file decoded as UTF-8, which it may not be. A power failure can leave it
    // empty.
    deserialize: () => JSON.parse(readPreferenceFile(userSettingsPath(env)).trim() || '{}'),
  });
}

type SettingValue = string | boolean | object | null;

/** Null removes the setting. An invalid value throws the error of `conf`. */
export const writeSetting = (env: Environment, name: string, value: SettingValue): Promise<void> =>
  updateSetting(env, name, () => value);

/** Each write replaces the whole file, so no other command writes it until this one is done. */
export async function updateSetting(
  env: Environment,
  name: string,
  computeValue: () => SettingValue,
): Promise<void> {
  try {
    mkdirSync(userConfigDir(env), { recursive: true });
    await withClusterFolderLock(userConfigDir(env), async () => {
      const value = computeValue();
      if (value === null) openStore(env).delete(name);
      else openStore(env).set(name, value);
    });
  } catch (error) {
    const code = systemErrorCodeOf(error);
    if (!code) throw error;
    const message = `${userSettingsPath(env)} cannot be written: ${describeWriteError(error)}.`;
    // Scripts may rely on the released exit codes: 1 if a file is in the place of the folder, and
    // otherwise 2.
    if (code === 'ENOTDIR') throw new ClusterError(message);
    throw new UsageError(message, { next: 'make its folder writable, and run the command again' });
  }
}

/** Writes nothing. Throws a UsageError with the line of a mistake in the file. */
export function readSettingValues(env: Environment): SettingValues {
  const path = userSettingsPath(env);
  const text = readPreferenceFile(path);
  if (text.trim() === '') return {};

  const problem =
    findJsonFileProblem(path, text) ??
    (/^\s*[^\s{]/.test(text) ? `${path}:1: the settings must be a JSON object` : null);
  if (problem !== null) throw configError(problem);

  try {
    return openStore(env).store;
  } catch (error) {
    const [message = ''] = errorMessageOf(error)
      .replace(/^Config schema violation: /, '')
      .split('; ');
    const name = /`(?:[^`]*\/)?([^`/]+)`/.exec(message)?.[1] ?? '';
    throw configError(`${path}:${settingLineNumber(text, name)}: ${message.replaceAll('`', '')}`);
  }
}

function configError(problem: string): UsageError {
  return new UsageError(problem, { next: 'correct the line, or delete the file to start over' });
}
