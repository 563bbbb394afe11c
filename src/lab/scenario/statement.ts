/**
 * Parses the statements of a scenario: a verb of the scenario language, or a command of the
 * registry.
 */

import { LIMITS } from '../../base/limits.ts';
import { splitCommandLine } from '../../base/text/command-line-words.ts';
import { parseDuration } from '../../base/text/duration.ts';
import { citeManualPage } from '../../base/text/package-paths.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CommandSpec } from '../../commands/command.ts';
import { parseIntegerInRange } from '../../commands/flag.ts';
import { assertSendableToNode } from '../../commands/keys/send-to-node.ts';
import { splitArguments } from '../../commands/parse-arguments.ts';
import {
  commandNamesAndAliases,
  findCommand,
  listAvailableCommands,
  rejectCliOnlyCommand,
} from '../../commands/registry.ts';
import { translateRedisEtcdSyntax } from '../../shell/spellings.ts';
import { parseScenarioCondition, type ScenarioCondition } from './condition.ts';
import type { ScenarioClusterSpec } from './environment.ts';
import { VIRTUAL_VERBS, type VirtualStatement } from './virtual-statement.ts';

export type ScenarioStatement =
  | {
      readonly type: 'cluster';
      readonly shape: ScenarioClusterSpec;
      readonly leader: string | null;
    }
  /**
   * Shows text to the reader. `asks`: playback pauses longer, so that the reader can think. `role`:
   * its use in an exercise.
   */
  | {
      readonly type: 'say';
      readonly text: string;
      readonly asks: boolean;
      readonly role?: 'goal' | 'hint';
    }
  | { readonly type: 'let'; readonly name: string; readonly nodes: string }
  | { readonly type: 'lead'; readonly node: string }
  | { readonly type: 'wait'; readonly condition: ScenarioCondition }
  | { readonly type: 'pass'; readonly ms: number }
  /**
   * With `otherwise` it is a `require`: in an exercise, the condition must hold until the goal is
   * reached.
   */
  | { readonly type: 'expect'; readonly condition: ScenarioCondition; readonly otherwise?: string }
  | { readonly type: 'show'; readonly what: 'log' | 'roles' | 'keys'; readonly nodes: string }
  | ScenarioCommand
  | VirtualStatement
  /**
   * Statement of a scenario: starts a command without waiting for its result; a later `finish`
   * statement waits for it.
   */
  | { readonly type: 'begin'; readonly name: string; readonly command: ScenarioCommand }
  | { readonly type: 'finish'; readonly name: string }
  /**
   * Statement of a scenario: sends the write of an earlier `begin` statement again, with the same
   * sequence number.
   */
  | { readonly type: 'retry'; readonly name: string; readonly at: string }
  /** Statement of a scenario: heals the newest fault whose command begins with these words. */
  | { readonly type: 'end'; readonly words: string }
  | { readonly type: 'repeat'; readonly times: number; readonly command: ScenarioCommand };

/**
 * A command in a scenario. `at`: the node that receives the request; null lets the client choose.
 */
export interface ScenarioCommand {
  readonly type: 'command';
  readonly line: string;
  readonly at: string | null;
}

interface Verb {
  readonly name: string;
  readonly usage: readonly string[];
  readonly summary: string;
  readonly parse: (rest: string) => ScenarioStatement | undefined;
}

const NAME = /^[a-z][a-z0-9-]*$/;
export const MAX_REPEATS = 1_000;
const MAX_ENTRIES = 100_000;
/**
 * Names that a scenario cannot give to nodes: keywords that select nodes, and names that look like
 * node ids.
 */
const TAKEN = /^(?:n\d+|all|leader|followers|random|minority|majority|marked)$/;

export const SCENARIO_VERBS: readonly Verb[] = [
  {
    name: 'cluster',
    usage: [
      'cluster 5',
      'cluster 5 led by n1',
      'cluster 5 led by n1 with snapshots every 50',
      'cluster 5 without sessions',
    ],
    summary:
      'start a new cluster; every scenario begins with this. `without sessions`: in virtual time, n1 leads and each log begins with one entry',
    parse: (rest) => {
      const match =
        /^(\S+)(?: led by (\S+))?(?: with snapshots every (\S+))?( without sessions)?$/.exec(rest);
      if (match === null) return undefined;

      const [, nodes = '', leader = null, entries, bare] = match;
      const shape = {
        nodes: parseIntegerInRange(nodes, 'the number of nodes', 1, LIMITS.maxNodes),
        snapshotEntries:
          entries === undefined
            ? null
            : parseIntegerInRange(entries, 'the number of entries', 1, MAX_ENTRIES),
        ...(bare === undefined ? {} : { isBare: true }),
      };

      return { type: 'cluster', shape, leader };
    },
  },
  {
    name: 'say',
    usage: ['say Five nodes, and no leader yet.'],
    summary: 'tell the reader something',
    parse: (text) => ({ type: 'say', text, asks: false }),
  },
  {
    name: 'ask',
    usage: ['ask Which of them can still win?'],
    summary: 'ask the reader something, and leave time to think',
    parse: (text) => ({ type: 'say', text, asks: true }),
  },
  {
    name: 'goal',
    usage: ['goal Make n5 the leader.'],
    summary:
      'begin a goal of an exercise; it is reached when each `expect` before the next goal holds',
    parse: (text) => (text === '' ? undefined : { type: 'say', text, asks: true, role: 'goal' }),
  },
  {
    name: 'hint',
    usage: ['hint Stop n1 first.'],
    summary: 'help with the goal, shown on request',
    parse: (text) => (text === '' ? undefined : { type: 'say', text, asks: false, role: 'hint' }),
  },
  {
    name: 'require',
    usage: ['require n5 can win else The log of n5 is too old.'],
    summary: 'the goal is out of reach while the condition is false; the text says why',
    parse: (rest) => {
      const [, condition = '', otherwise] = /^(.+?) else (\S.*)$/.exec(rest) ?? [];
      return otherwise === undefined
        ? undefined
        : { type: 'expect', condition: parseScenarioCondition(condition), otherwise };
    },
  },
  {
    name: 'let',
    usage: ['let old = leader', 'let n1 lead'],
    summary: 'give nodes a name, used as $old; or transfer leadership until this node leads',
    parse: (rest) => {
      const lead = /^(\S+) leads?$/.exec(rest);
      if (lead !== null) return { type: 'lead', node: lead[1] ?? '' };
      const match = /^(\S+) = (\S.*)$/.exec(rest);
      const [, name = '', nodes = ''] = match ?? [];
      if (match === null || !NAME.test(name)) return undefined;
      if (TAKEN.test(name)) {
        throw new UsageError(`"${name}" already selects nodes`, { next: 'choose another name' });
      }
      return { type: 'let', name, nodes };
    },
  },
  {
    name: 'wait',
    usage: ['wait for a leader', 'wait for a leader in !$old', 'wait until all agree', 'wait 2s'],
    summary: 'wait until a condition holds, for at most 20 seconds; or wait for a given time',
    parse: (rest) => {
      if (rest.startsWith('until ')) {
        return { type: 'wait', condition: parseScenarioCondition(rest.slice(6)) };
      }
      if (rest.startsWith('for ')) {
        return { type: 'wait', condition: parseScenarioCondition(rest.slice(4)) };
      }
      return { type: 'pass', ms: parseDuration(rest) };
    },
  },
  {
    name: 'expect',
    usage: ['expect x = 1 on all', 'expect $old is not leader'],
    summary: 'fail unless the condition holds now',
    parse: (rest) => ({ type: 'expect', condition: parseScenarioCondition(rest) }),
  },
  {
    name: 'show',
    usage: ['show log', 'show log of n1,n2', 'show roles', 'show keys of $old'],
    summary:
      'print logs (committed entries left of the bar), roles, or what each node has in its store',
    parse: (rest) => {
      const match = /^(log|roles|keys)(?: of (\S.*))?$/.exec(rest);
      const [, what, nodes = 'all'] = match ?? [];
      return what === 'log' || what === 'roles' || what === 'keys'
        ? { type: 'show', what, nodes }
        : undefined;
    },
  },
  {
    name: 'at',
    usage: ['at $old get x', 'at n3 get x --consistency stale'],
    summary: 'send a request to this node, which does not forward it',
    parse: (rest) => parseCommand(`at ${rest}`),
  },
  {
    name: 'begin',
    usage: ['begin first: at n1 put x 1'],
    summary: 'send a request and do not wait for the answer',
    parse: (rest) => {
      const match = /^([a-z][a-z0-9-]*): (\S.*)$/.exec(rest);
      return match === null
        ? undefined
        : { type: 'begin', name: match[1] ?? '', command: parseCommand(match[2] ?? '') };
    },
  },
  {
    name: 'finish',
    usage: ['finish first'],
    summary: 'wait for that answer and print it',
    parse: (rest) => (NAME.test(rest) ? { type: 'finish', name: rest } : undefined),
  },
  {
    name: 'retry',
    usage: ['retry first at $new'],
    summary: 'send the same request again, under the same number, to another node',
    parse: (rest) => {
      const match = /^(\S+) at (\S+)$/.exec(rest);
      return match === null
        ? undefined
        : { type: 'retry', name: match[1] ?? '', at: match[2] ?? '' };
    },
  },
  {
    name: 'end',
    usage: ['end isolate n2', 'end partition'],
    summary: 'heal the fault that this statement injected; its first words are enough',
    parse: (words) => (words === '' ? undefined : { type: 'end', words }),
  },
  {
    name: 'repeat',
    usage: ['repeat 20: put k{i} v{i}'],
    summary: 'repeat a command; {i} counts from 1; answers other than OK are printed',
    parse: (rest) => {
      const match = /^(\d+): (\S.*)$/.exec(rest);
      if (match === null) return undefined;
      const times = parseIntegerInRange(match[1] ?? '', 'the number of times', 1, MAX_REPEATS);
      return { type: 'repeat', times, command: parseCommand(match[2] ?? '') };
    },
  },
  ...VIRTUAL_VERBS,
];

export function specOfCommand({ line }: ScenarioCommand): CommandSpec | null {
  return findCommand(splitCommandLine(line.replace(/^fault\s+/, ''))[0]?.text ?? '');
}

export function parseScenarioStatement(text: string): ScenarioStatement {
  const [name = ''] = text.split(/\s/, 1);
  const verb = SCENARIO_VERBS.find((each) => each.name === name);
  if (verb === undefined) return parseCommand(text);
  const statement = verb.parse(text.slice(name.length).trim());
  if (statement === undefined) {
    throw new UsageError(`"${text}" cannot be understood`, {
      next: `write ${verb.usage.join(', or ')}`,
    });
  }
  return statement;
}

/** Checks the command's arguments. Node selectors are resolved later, when it runs. */
function parseCommand(text: string): ScenarioCommand {
  const match = /^at (\S+) (\S.*)$/.exec(text);
  const [at, line] = match === null ? [null, text] : [match[1] ?? '', match[2] ?? ''];
  const [first, ...rest] = translateRedisEtcdSyntax(
    splitCommandLine(line.replace(/^fault\s+/, '')),
    listAvailableCommands('shell', null),
  );
  if (first === undefined) throw new UsageError('the line is empty');

  const spec = findCommand(first.text);
  if (spec === null) {
    rejectCliOnlyCommand({}, first.text, line);
    const near = didYouMean(first.text, [
      ...SCENARIO_VERBS.map(({ name }) => name),
      ...commandNamesAndAliases(listAvailableCommands('shell', null)),
    ]);
    throw new UsageError(`there is no verb "${first.text}"`, {
      next: near ?? `${citeManualPage('docs/reference/scenarios.md')} lists them`,
    });
  }

  if (at !== null) assertSendableToNode(spec, line);
  if (
    spec.group !== 'keys and values' &&
    rest.some(({ text: word }) => word.split(',').includes('random'))
  ) {
    throw new UsageError('a scenario must be repeatable, so it cannot use random', {
      next: 'name a node',
    });
  }

  splitArguments(spec, rest);
  return { type: 'command', line, at };
}
