import { ClusterError } from '../base/cluster-error.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { alignTextColumns } from '../base/text/columns.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { printLinesOrJson } from '../commands/terminal/print.ts';
import {
  keyBindingsFromSetting,
  USER_SETTING_SCHEMAS,
  userSettingsPath,
} from '../commands/terminal/settings-file.ts';
import {
  buildKeymap,
  checkChoice,
  KeyBindingError,
  listKeyBindings,
  REBINDABLE_ACTIONS,
} from '../console/terminal/key-preferences.ts';
import { findSettingWarning, refuseMistakenSetting } from './config-warnings.ts';
import { readSettingValues, type SettingValues, writeSetting } from './settings-store.ts';

type Name = keyof typeof USER_SETTING_SCHEMAS;
type Environment = CliCommandInvocation['io']['env'];

export const CONFIG_ACTIONS = ['get', 'set', 'unset', 'path', 'keys'] as const;

export async function runConfigCommand(invocation: CliCommandInvocation): Promise<number> {
  const { io, globals, args } = invocation;
  const [action = 'show', name, value] = withVerb(args);
  if (action === 'path') {
    const path = userSettingsPath(io.env);
    await printLinesOrJson(io, globals, [path], { path });
    return 0;
  }

  const values = readSettingValues(io.env);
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
        ? await setKeys(io.env, values, actionOf(name), value)
        : await set(invocation, values, settingName(name), value);
      for (const note of notes) io.err.write(`${escapeForTerminal(note)}\n`);
      return 0;
    }
    case 'unset':
      await writeSetting(
        io.env,
        isKeyName(name) ? `keys.${actionOf(name)}` : settingName(name),
        null,
      );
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

async function show({ io, globals }: CliCommandInvocation, values: SettingValues): Promise<void> {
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

async function showKeys(
  { io, globals }: CliCommandInvocation,
  values: SettingValues,
): Promise<void> {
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

const chosenKeys = (values: SettingValues): ReadonlyMap<string, string> =>
  keyBindingsFromSetting(values['keys']);

function actionOf(name: string): string {
  const action = name.slice(KEYS.length);
  if (REBINDABLE_ACTIONS.some((each) => each === action)) return action;
  throw new UsageError(`there is no "${name}"`, {
    next: didYouMean(action, REBINDABLE_ACTIONS) ?? 'config keys lists them',
  });
}

/** Binds keys to a console action. Returns a note for each action that has lost its default key. */
async function setKeys(
  env: Environment,
  values: SettingValues,
  action: string,
  text: string | undefined,
): Promise<readonly string[]> {
  if (text === undefined) {
    throw new UsageError(`config set keys.${action} needs keys`, {
      next: 'z, Ctrl-X, or several with commas; none',
    });
  }

  try {
    const notes = checkChoice(chosenKeys(values), action, text);
    await writeSetting(env, `keys.${action}`, text);
    return notes;
  } catch (error) {
    if (error instanceof KeyBindingError) throw new UsageError(error.message, { next: error.next });
    throw error;
  }
}

/** Resolves with a warning if the value is unlikely to do what the user meant. */
async function set(
  invocation: CliCommandInvocation,
  before: SettingValues,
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
    await writeSetting(invocation.io.env, name, wantsSwitch ? value === 'true' : value);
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
