/**
 * Commands that control the full-screen console itself, such as its recording, its theme and its
 * write access.
 */

import { systemErrorCodeOf } from '../base/cluster-error.ts';
import { quoteForUserShell } from '../base/text/quote.ts';
import { UsageError } from '../base/usage-error.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandSpec,
  type ConsoleControls,
  defineCommand,
  type Effect,
  isThemeName,
  THEME_NAMES,
} from './command.ts';
import { getRequiredArgument } from './common-args.ts';
import { parseIntegerInRange } from './flag.ts';
import { describeWriteError, expandHome } from './typed-path.ts';

const record = defineCommand({
  name: 'record',
  group: 'views',
  summary:
    'Save the recording of this console to a new file, for raftkv-tui replay or a bug report.',
  params: [
    { name: 'what', kind: 'choice', summary: 'save', required: true, choices: ['save'] },
    {
      name: 'file',
      kind: 'file',
      summary: 'a new file (default: a name with the time, in this folder)',
      required: false,
    },
  ],
  examples: ['record save', 'record save split-vote.ndjson'],
  surfaces: ['console'],
  effect: 'reads',
  run: async (context, args) => {
    const file = args.values.get('file');
    const path = await controlsOf(context)
      .saveRecording(file === undefined ? null : expandHome(file))
      .catch((error: unknown) => {
        throw systemErrorCodeOf(error) === null
          ? error
          : new Error(`cannot write ${file ?? 'the recording'}: ${describeWriteError(error)}`);
      });

    return {
      lines: [`saved ${path}; raftkv-tui replay ${quoteForUserShell(path)} opens it`],
      json: { saved: path },
      exit: 0,
    };
  },
});

const write = defineCommand({
  name: 'write',
  group: 'views',
  summary:
    'Allow changes from this console, or make it read-only, as an attached console is at first.',
  params: [
    {
      name: 'switch',
      kind: 'choice',
      summary: 'on or off',
      required: true,
      choices: ['on', 'off'],
    },
  ],
  examples: ['write on', 'write off'],
  surfaces: ['console'],
  effect: 'reads',
  run: async (context, args) => {
    const on = getRequiredArgument(args, 'switch') === 'on';
    controlsOf(context).setWritable(on);
    return { lines: [], json: { write: on }, exit: 0 };
  },
});

const theme = defineCommand({
  name: 'theme',
  group: 'views',
  summary: 'Change the colours of this console; config set theme keeps them.',
  params: [
    {
      name: 'name',
      kind: 'choice',
      summary: THEME_NAMES.join(', '),
      required: true,
      choices: [...THEME_NAMES],
    },
  ],
  examples: ['theme light', 'theme colour-blind'],
  surfaces: ['console'],
  effect: 'reads',
  run: async (context, args) => {
    const name = getRequiredArgument(args, 'name');
    if (isThemeName(name)) controlsOf(context).setTheme(name);
    return { lines: [], json: { theme: name }, exit: 0 };
  },
});

export const MAX_TRAFFIC_RATE = 1_000;

function trafficSetting({ values }: CommandArgs): 'on' | 'off' | number {
  const text = values.get('rate') ?? 'on';
  if (text === 'on' || text === 'off') return text;
  if (!/^\d+$/.test(text)) {
    throw new UsageError(`traffic cannot be "${text}"`, {
      next: 'write on, off, or the writes per second',
    });
  }
  return parseIntegerInRange(text, 'the rate', 1, MAX_TRAFFIC_RATE);
}

const traffic = defineCommand({
  name: 'traffic',
  group: 'keys and values',
  summary:
    'Start or stop background writes and reads on keys below traffic/, which are deleted afterwards.',
  params: [
    {
      name: 'rate',
      kind: 'text',
      summary: 'on (default), off, or writes per second, up to 1,000',
      required: false,
    },
  ],
  examples: ['traffic', 'traffic 200', 'traffic off'],
  surfaces: ['console'],
  effect: (args) => (trafficSetting(args) === 'off' ? 'reads' : 'changes'),
  preview: async (context) =>
    controlsOf(context).isTrafficRunning()
      ? null
      : `writes keys below traffic/ to ${context.driver.status().name} until it is stopped`,
  run: async (context, args) => {
    const setting = trafficSetting(args);
    return {
      lines: [await controlsOf(context).setTraffic(setting)],
      json: { traffic: setting },
      exit: 0,
    };
  },
});

const effectOfPlaying = ({ values }: CommandArgs): Effect =>
  ['ls', 'stop'].includes(values.get('name') ?? 'ls') ? 'reads' : 'irreversible';

const lesson = defineCommand({
  name: 'lesson',
  group: 'views',
  summary:
    'Start a guided lesson on this cluster, or stop the current one; without a name, list them.',
  params: [
    {
      name: 'name',
      kind: 'text',
      summary: 'the name or number of a lesson, ls or stop',
      required: false,
    },
  ],
  examples: ['lesson', 'lesson split-vote', 'lesson stop'],
  surfaces: ['console'],
  effect: effectOfPlaying,
  preview: (context, args) =>
    controlsOf(context).previewPlay('lesson', getRequiredArgument(args, 'name')),
  run: async (context, args) => {
    const name = args.values.get('name') ?? 'ls';
    const output = await controlsOf(context).openLesson(name === 'stop' ? null : name);
    return {
      lines: output.split('\n').filter((line) => line !== ''),
      json: { lesson: name },
      exit: 0,
    };
  },
});

const scenario = defineCommand({
  name: 'scenario',
  group: 'views',
  summary: 'Play a scenario on this cluster, or stop the current one; without a name, list them.',
  params: [
    { name: 'name', kind: 'text', summary: 'the name of a scenario, ls or stop', required: false },
  ],
  examples: ['scenario', 'scenario leader-killed', 'scenario stop'],
  surfaces: ['console'],
  effect: effectOfPlaying,
  preview: (context, args) =>
    controlsOf(context).previewPlay('scenario', expandHome(getRequiredArgument(args, 'name'))),
  run: async (context, args) => {
    const name = args.values.get('name') ?? 'ls';
    const output = await controlsOf(context).playScenario(
      name === 'stop' ? null : expandHome(name),
    );
    return {
      lines: output.split('\n').filter((line) => line !== ''),
      json: { scenario: name },
      exit: 0,
    };
  },
});

function controlsOf({ console: controls }: CommandContext): ConsoleControls {
  if (controls === undefined) {
    throw new UsageError('this works in the console only', { next: 'open it: raftkv-tui attach' });
  }
  return controls;
}

export const CONSOLE_ONLY_COMMANDS: readonly CommandSpec[] = [
  traffic,
  record,
  write,
  theme,
  lesson,
  scenario,
];
