/**
 * Reads the user's preferences without the library that writes them, since every command reads them
 * and few change them.
 */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { ClusterError, errorMessageOf } from '../../base/cluster-error.ts';
import { defined } from '../../base/defined.ts';
import { findJsonSyntaxProblem } from '../../base/json-problem.ts';
import { editedText } from '../../base/text/edited-text.ts';
import { LESSON_LANGUAGES, THEME_NAMES } from '../command.ts';

export interface UserSettings {
  readonly theme?: string;
  readonly ascii?: boolean;
  readonly mouse?: boolean;
  readonly isColonRequired?: boolean;
  readonly cluster?: string;
  readonly home?: string;
  readonly lang?: string;
  readonly readOnly?: (cluster: string) => boolean;
  /** The entries that `cluster add` has stored, by name. remote-clusters.ts checks them. */
  readonly remotes?: ReadonlyMap<string, unknown>;
  readonly keys: ReadonlyMap<string, string>;
  /**
   * Position (FILE:LINE) and error of a damaged or unreadable preferences file that may select the
   * cluster or its home; undefined if there is none. Commands then refuse to guess the cluster.
   */
  readonly problem?: string;
}

export const USER_SETTING_SCHEMAS = {
  theme: {
    type: 'string',
    enum: [...THEME_NAMES],
    summary: `colours of the console: ${THEME_NAMES.join(', ')}`,
  },
  ascii: { type: 'boolean', summary: 'draw with ASCII characters only: true or false' },
  mouse: {
    type: 'boolean',
    summary: 'true (default): clicks select tabs and rows; false: the terminal selects text',
  },
  colon: {
    type: 'string',
    enum: ['optional', 'required'],
    summary:
      'optional (default) or required: commands in the console need their colon, and every key acts at once',
  },
  lang: {
    type: 'string',
    enum: [...LESSON_LANGUAGES],
    summary: 'language of lessons: en or zh (default: as $LC_ALL or $LANG says)',
  },
  cluster: {
    type: 'string',
    pattern: '^[a-z0-9][a-z0-9_-]{0,63}$',
    summary: 'the default for --cluster',
  },
  'read-only': {
    type: 'string',
    pattern: '^[A-Za-z0-9_-][A-Za-z0-9_.-]*(,[A-Za-z0-9_-][A-Za-z0-9_.-]*)*$',
    summary:
      'clusters in which this program changes nothing, separated by commas: the names that ls, status and the console show',
  },
  home: {
    type: 'string',
    minLength: 1,
    summary: 'the default for --home, if $RAFTKV_HOME is not set',
  },
} as const;

export const CLI_CONFIG_FILE_BASENAME = 'config';

export type Environment = Readonly<Record<string, string | undefined>>;

export function userConfigDir(env: Environment): string {
  const xdg = env['XDG_CONFIG_HOME'];
  return join(
    xdg !== undefined && isAbsolute(xdg) ? xdg : join(homedir(), '.config'),
    'raftkv-tui',
  );
}

export function userStateDir(env: Environment): string {
  const xdg = env['XDG_STATE_HOME'];
  return join(
    xdg !== undefined && isAbsolute(xdg) ? xdg : join(homedir(), '.local', 'state'),
    'raftkv-tui',
  );
}

export const shellHistoryPath = (env: Environment): string => join(userStateDir(env), 'history');

export const userSettingsPath = (env: Environment): string =>
  join(userConfigDir(env), `${CLI_CONFIG_FILE_BASENAME}.json`);

/**
 * Position (FILE:LINE) and description of the syntax error in a JSON file; null if there is none,
 * or if the file is empty.
 */
export function findJsonFileProblem(path: string, text: string): string | null {
  const found = text.trim() === '' ? null : findJsonSyntaxProblem(text);
  return found === null ? null : `${path}:${found.line}: ${found.problem}`;
}

/** Empty if there is no such file. Throws a ClusterError if it cannot be read. */
export function readPreferenceFile(path: string): string {
  try {
    return existsSync(path) ? editedText(readFileSync(path)) : '';
  } catch (error) {
    throw new ClusterError(`${path} cannot be read: ${errorMessageOf(error)}`);
  }
}

/** Ignores invalid settings, so that a wrong theme stops no command. */
export function readUserSettings(env: Environment): UserSettings {
  const path = userSettingsPath(env);
  let content: string;
  try {
    content = readPreferenceFile(path);
  } catch (error) {
    // The file may name another cluster, or protect any.
    return { keys: new Map(), readOnly: () => true, problem: errorMessageOf(error) };
  }

  const damage = findJsonFileProblem(path, content);
  if (damage !== null || content.trim() === '') {
    const isHarmless = damage === null || !/"(clusters?|home)"/.test(content);
    // A damaged preferences file that contains `read-only` makes all clusters read-only, since the
    // names of the protected ones are unknown.
    const readOnly = content.includes('"read-only"') ? { readOnly: () => true } : {};
    return { keys: new Map(), ...readOnly, ...(isHarmless ? {} : { problem: damage }) };
  }

  const parsed: unknown = JSON.parse(content);
  if (typeof parsed !== 'object' || parsed === null) return { keys: new Map() };

  const found = new Map<string, unknown>(Object.entries(parsed));
  const text = (name: string): string | undefined => {
    const value = found.get(name);
    return typeof value === 'string' ? value : undefined;
  };

  const theme = text('theme');
  const cluster = text('cluster');
  const home = text('home');
  const lang = text('lang');
  const readOnly = found.has('read-only')
    ? [found.get('read-only')]
        .flat()
        .join()
        .split(',')
        .map((name) => name.trim())
    : undefined;

  // `true` names no cluster, so it protects all of them.
  const isReadOnly = (name: string): boolean =>
    [name, 'true'].some((each) => readOnly?.includes(each));

  const ascii = found.get('ascii');
  const wrong = ['cluster', 'home'].find((name) => found.has(name) && text(name) === undefined);
  return {
    ...defined({ theme, cluster, home, lang }),
    ...(readOnly === undefined ? {} : { readOnly: isReadOnly }),
    ...(found.get('mouse') === false ? { mouse: false } : {}),
    ...(text('colon') === 'required' ? { isColonRequired: true } : {}),
    ...(typeof ascii === 'boolean' ? { ascii } : {}),
    ...(wrong === undefined
      ? {}
      : { problem: `${path}:${settingLineNumber(content, wrong)}: ${wrong} must be text` }),
    ...(found.has('clusters') && { remotes: new Map(Object.entries(found.get('clusters') ?? {})) }),
    keys: keyBindingsFromSetting(found.get('keys')),
  };
}

export function settingLineNumber(content: string, name: string): number {
  return content.slice(0, Math.max(0, content.indexOf(`"${name}"`))).split('\n').length;
}

/**
 * Reads the console's key bindings from the preferences. Values that are not strings are ignored.
 */
export function keyBindingsFromSetting(value: unknown): ReadonlyMap<string, string> {
  if (typeof value !== 'object' || value === null) return new Map();
  return new Map(
    Object.entries(value).flatMap(([name, keys]) =>
      typeof keys === 'string' ? [[name, keys] as const] : [],
    ),
  );
}
