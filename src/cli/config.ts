import Conf from 'conf';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../base/cluster-error.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { alignTextColumns } from '../base/text/columns.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { printLinesOrJson } from '../commands/terminal/print.ts';
import {
  CLI_CONFIG_FILE_BASENAME,
  findJsonFileProblem,
  keyBindingsFromSetting,
  readPreferenceFile,
  settingLineNumber,
  USER_SETTING_SCHEMAS,
  userConfigDir,
  userSettingsPath,
} from '../commands/terminal/settings-file.ts';
import { describeWriteError } from '../commands/typed-path.ts';
import {
  buildKeymap,
  checkChoice,
  KeyBindingError,
  listKeyBindings,
  REBINDABLE_ACTIONS,
} from '../console/terminal/key-preferences.ts';
import { findSettingWarning, refuseMistakenSetting } from './config-warnings.ts';

type Name = keyof typeof USER_SETTING_SCHEMAS;
type Environment = CliCommandInvocation['io']['env'];
type Values = Record<string, unknown>;

export const CONFIG_ACTIONS = ['get', 'set', 'unset', 'path', 'keys'] as const;

export async function runConfigCommand(invocation: CliCommandInvocation): Promise<number> {
  const { io, globals, args } = invocation;
  const [action = 'show', name, value] = withVerb(args);
  if (action === 'path') {
    const path = userSettingsPath(io.env);
    await printLinesOrJson(io, globals, [path], { path });
    return 0;
  }

  const values = readValues(io.env);
  switch (action) {
    case 'show':
      await show(invocation, values);
      return 0;
    case 'keys':
      await showKeys(invocation, values);
      return 0;
    case 'get': {
      const found = isKeyName(name)
        ? chosenKeys(values).get(actionOf(name))
        : values[settingName(name)];
      await printLinesOrJson(io, globals, found === undefined ? [] : [String(found)], {
        value: found ?? null,
      });
      return found === undefined ? 3 : 0;
    }
    case 'set': {
      const notes = isKeyName(name)
        ? setKeys(io.env, values, actionOf(name), value)
        : await set(invocation, values, settingName(name), value);
      for (const note of notes) io.err.write(`${escapeForTerminal(note)}\n`);
      return 0;
    }
    case 'unset':
      write(io.env, isKeyName(name) ? `keys.${actionOf(name)}` : settingName(name), null);
      return 0;
    default:
      throw new UsageError(`unknown action "${action}" for config`, {
        next:
          didYouMean(action, [...CONFIG_ACTIONS, ...Object.keys(USER_SETTING_SCHEMAS)]) ??
          'get, set, unset, path or keys',
      });
  }
}

/**
 * Adds the omitted verb: `config theme` is `config get theme`, and `config theme light` is
 * `config set theme light`.
 */
function withVerb(args: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args;
  if (!isName(first) && !isKeyName(first)) return args;
  return [rest.length === 0 ? 'get' : 'set', first, ...rest];
}

async function show({ io, globals }: CliCommandInvocation, values: Values): Promise<void> {
  const names = Object.keys(USER_SETTING_SCHEMAS).filter(isName);
  const lines = alignTextColumns([
    ...names.map((each) => [
      each,
      String(values[each] ?? '(not set)'),
      USER_SETTING_SCHEMAS[each].summary,
    ]),
    [
      'keys.ACTION',
      '',
      'keys of the console, as in config keys.undo z,Ctrl-X; config keys lists them all',
    ],
  ]);

  const keys = [...chosenKeys(values)].map(([action, keys]) => `keys.${action} ${keys}`);
  const json = Object.fromEntries(names.map((each) => [each, values[each] ?? null]));
  await printLinesOrJson(io, globals, [...lines, ...keys], {
    ...json,
    keys: Object.fromEntries(chosenKeys(values)),
  });
}

async function showKeys({ io, globals }: CliCommandInvocation, values: Values): Promise<void> {
  const { keymap, problems } = buildKeymap(chosenKeys(values));
  const rows = listKeyBindings(keymap);
  await printLinesOrJson(
    io,
    globals,
    [...alignTextColumns(rows), ...problems],
    Object.fromEntries(rows.map(([name, shown]) => [name, shown])),
  );
}

const KEYS = 'keys.';
const isKeyName = (name: string | undefined): name is string => name?.startsWith(KEYS) === true;

const chosenKeys = (values: Values): ReadonlyMap<string, string> =>
  keyBindingsFromSetting(values['keys']);

function actionOf(name: string): string {
  const action = name.slice(KEYS.length);
  if (REBINDABLE_ACTIONS.some((each) => each === action)) return action;
  throw new UsageError(`there is no "${name}"`, {
    next: didYouMean(action, REBINDABLE_ACTIONS) ?? 'config keys lists them',
  });
}

/** Binds keys to a console action. Returns a note for each action that has lost its default key. */
function setKeys(
  env: Environment,
  values: Values,
  action: string,
  text: string | undefined,
): readonly string[] {
  if (text === undefined) {
    throw new UsageError(`config set keys.${action} needs keys`, {
      next: 'z, Ctrl-X, or several with commas; none',
    });
  }

  try {
    const notes = checkChoice(chosenKeys(values), action, text);
    write(env, `keys.${action}`, text);
    return notes;
  } catch (error) {
    if (error instanceof KeyBindingError) throw new UsageError(error.message, { next: error.next });
    throw error;
  }
}

/** Creates the folder if the file is missing. */
function openStore(env: Environment): Conf<Values> {
  const rules = Object.entries(USER_SETTING_SCHEMAS).map(
    ([name, { summary: _, ...rule }]) => [name, rule] as const,
  );

  const schema = {
    ...Object.fromEntries(rules),
    keys: { type: 'object', additionalProperties: { type: 'string' } },
  } as const;

  return new Conf<Values>({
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

/** Null removes the setting. An invalid value throws the error of `conf`. */
function write(env: Environment, name: string, value: string | boolean | null): void {
  try {
    if (value === null) openStore(env).delete(name);
    else openStore(env).set(name, value);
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
function readValues(env: Environment): Values {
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

/** Resolves with a warning if the value is unlikely to do what the user meant. */
async function set(
  invocation: CliCommandInvocation,
  before: Values,
  name: Name,
  value: string | undefined,
): Promise<readonly string[]> {
  if (value === undefined) {
    throw new UsageError(`config set ${name} needs a value`, {
      next: USER_SETTING_SCHEMAS[name].summary,
    });
  }

  const wantsSwitch = USER_SETTING_SCHEMAS[name].type === 'boolean';
  if (wantsSwitch && value !== 'true' && value !== 'false') {
    throw new UsageError(`${name} cannot be "${value}"`, { next: 'true or false' });
  }

  await refuseMistakenSetting(invocation, name, value, String(before[name] ?? ''));
  try {
    write(invocation.io.env, name, wantsSwitch ? value === 'true' : value);
  } catch (error) {
    if (error instanceof ClusterError || error instanceof UsageError) throw error;
    const schema = USER_SETTING_SCHEMAS[name];
    const near = 'enum' in schema ? didYouMean(value, schema.enum) : null;
    throw new UsageError(`${name} cannot be "${value}"`, { next: near ?? schema.summary });
  }

  const warning = await findSettingWarning(invocation, name, value);
  return warning === null ? [] : [`warning: ${warning}`];
}

function settingName(name: string | undefined): Name {
  const known = Object.keys(USER_SETTING_SCHEMAS);
  if (name === undefined) throw new UsageError('which setting?', { next: known.join(', ') });
  if (isName(name)) return name;
  throw new UsageError(`there is no setting "${name}"`, {
    next: didYouMean(name, known) ?? known.join(', '),
  });
}

function isName(name: string): name is Name {
  return Object.hasOwn(USER_SETTING_SCHEMAS, name);
}
