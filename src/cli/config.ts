import { chmodSync, existsSync, readFileSync, rmSync } from 'node:fs';
import Conf from 'conf';
import { errorMessageOf } from '../base/cluster-error.ts';
import { alignTextColumns } from '../base/text/columns.ts';
import { editedText } from '../base/text/edited-text.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import {
  buildKeymap,
  checkChoice,
  KeyBindingError,
  listKeyBindings,
  REBINDABLE_ACTIONS,
} from '../console/terminal/key-preferences.ts';
import type { CliCommandInvocation } from '../ops/terminal/io.ts';
import { printLinesOrJson } from '../ops/terminal/print.ts';
import {
  CLI_CONFIG_FILE_BASENAME,
  findJsonFileProblem,
  keyBindingsFromSetting,
  settingLineNumber,
  USER_SETTING_SCHEMAS,
  userConfigDir,
  userSettingsPath,
} from '../ops/terminal/settings-file.ts';

type Name = keyof typeof USER_SETTING_SCHEMAS;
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
  const store = openStore(io.env);
  switch (action) {
    case 'show':
      await show(invocation, store);
      return 0;
    case 'keys':
      await showKeys(invocation, store);
      return 0;
    case 'get': {
      const found = isKeyName(name) ? chosenKeys(store).get(actionOf(name)) : store.get(settingName(name));
      await printLinesOrJson(io, globals, found === undefined ? [] : [String(found)], { value: found ?? null });
      return found === undefined ? 3 : 0;
    }
    case 'set':
      if (isKeyName(name)) for (const note of setKeys(store, actionOf(name), value)) io.err.write(`${note}\n`);
      else set(store, settingName(name), value);
      return 0;
    case 'unset':
      store.delete(isKeyName(name) ? `keys.${actionOf(name)}` : settingName(name));
      return 0;
    default:
      throw new UsageError(`unknown action "${action}" for config`, {
        next: didYouMean(action, [...CONFIG_ACTIONS, ...Object.keys(USER_SETTING_SCHEMAS)]) ?? 'get, set, unset, path or keys',
      });
  }
}

/** Adds the omitted verb: `config theme` is `config get theme`, and `config theme light` is `config set theme light`. */
function withVerb(args: readonly string[]): readonly string[] {
  const [first = '', ...rest] = args;
  if (!isName(first) && !isKeyName(first)) return args;
  return [rest.length === 0 ? 'get' : 'set', first, ...rest];
}

async function show({ io, globals }: CliCommandInvocation, store: Conf<Values>): Promise<void> {
  const names = Object.keys(USER_SETTING_SCHEMAS).filter(isName);
  const lines = alignTextColumns([
    ...names.map((each) => [each, String(store.get(each) ?? '(not set)'), USER_SETTING_SCHEMAS[each].summary]),
    ['keys.ACTION', '', 'keys of the console, as in config keys.undo z,Ctrl-X; config keys lists them all'],
  ]);
  const keys = [...chosenKeys(store)].map(([action, keys]) => `keys.${action} ${keys}`);
  const values = Object.fromEntries(names.map((each) => [each, store.get(each) ?? null]));
  await printLinesOrJson(io, globals, [...lines, ...keys], { ...values, keys: Object.fromEntries(chosenKeys(store)) });
}

async function showKeys({ io, globals }: CliCommandInvocation, store: Conf<Values>): Promise<void> {
  const { keymap, problems } = buildKeymap(chosenKeys(store));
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

const chosenKeys = (store: Conf<Values>): ReadonlyMap<string, string> => keyBindingsFromSetting(store.get('keys'));

function actionOf(name: string): string {
  const action = name.slice(KEYS.length);
  if (REBINDABLE_ACTIONS.some((each) => each === action)) return action;
  throw new UsageError(`there is no "${name}"`, {
    next: didYouMean(action, REBINDABLE_ACTIONS) ?? 'config keys lists them',
  });
}

/** Binds keys to a console action. Returns a note for each action that has lost its default key. */
function setKeys(store: Conf<Values>, action: string, text: string | undefined): readonly string[] {
  if (text === undefined)
    throw new UsageError(`config set keys.${action} needs keys`, { next: 'z, Ctrl-X, or several with commas; none' });
  try {
    const notes = checkChoice(chosenKeys(store), action, text);
    store.set(`keys.${action}`, text);
    return notes;
  } catch (error) {
    if (error instanceof KeyBindingError) throw new UsageError(error.message, { next: error.next });
    throw error;
  }
}

/** Opens the preferences, which only their owner can read. Throws a UsageError with the line of a syntax error. */
function openStore(env: CliCommandInvocation['io']['env']): Conf<Values> {
  const rules = Object.entries(USER_SETTING_SCHEMAS).map(([name, { summary: _, ...rule }]) => [name, rule] as const);
  const schema = { ...Object.fromEntries(rules), keys: { type: 'object', additionalProperties: { type: 'string' } } } as const;
  const path = userSettingsPath(env);
  const text = existsSync(path) ? editedText(readFileSync(path)) : '';
  const problem =
    findJsonFileProblem(path, text) ?? (/^\s*[^\s{]/.test(text) ? `${path}:1: the settings must be a JSON object` : null);
  if (problem !== null) throw configError(problem);
  // Deletes an empty preferences file, which a power failure can leave: the `conf` library would report it as damaged.
  if (text.trim() === '') rmSync(path, { force: true });
  try {
    const store = new Conf<Values>({
      projectName: 'raftkv-tui',
      cwd: userConfigDir(env),
      configName: CLI_CONFIG_FILE_BASENAME,
      configFileMode: 0o600,
      schema,
      // `conf` passes the file decoded as UTF-8, which it may not be.
      deserialize: () => JSON.parse(editedText(readFileSync(path))),
    });
    if (existsSync(store.path)) chmodSync(store.path, 0o600);
    return store;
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

function set(store: Conf<Values>, name: Name, value: string | undefined): void {
  if (value === undefined) throw new UsageError(`config set ${name} needs a value`, { next: USER_SETTING_SCHEMAS[name].summary });
  const wantsSwitch = USER_SETTING_SCHEMAS[name].type === 'boolean';
  if (wantsSwitch && value !== 'true' && value !== 'false') {
    throw new UsageError(`${name} cannot be "${value}"`, { next: 'true or false' });
  }
  try {
    store.set(name, wantsSwitch ? value === 'true' : value);
  } catch {
    const schema = USER_SETTING_SCHEMAS[name];
    const near = 'enum' in schema ? didYouMean(value, schema.enum) : null;
    throw new UsageError(`${name} cannot be "${value}"`, { next: near ?? schema.summary });
  }
}

function settingName(name: string | undefined): Name {
  const known = Object.keys(USER_SETTING_SCHEMAS);
  if (name === undefined) throw new UsageError('which setting?', { next: known.join(', ') });
  if (isName(name)) return name;
  throw new UsageError(`there is no setting "${name}"`, { next: didYouMean(name, known) ?? known.join(', ') });
}

function isName(name: string): name is Name {
  return Object.hasOwn(USER_SETTING_SCHEMAS, name);
}
