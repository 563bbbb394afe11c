/**
 * Completes a typed command line at the cursor: commands, flags, nodes, choices and keys of the
 * cluster.
 */

import { type CommandLineWord, splitCommandLine } from '../base/text/command-line-words.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ClusterDriver } from '../cluster/driver.ts';
import { capabilitiesOf } from '../cluster/driver.ts';
import {
  type CommandParamSpec,
  type CommandSpec,
  type CommandSurface,
  OUTPUT_FORMATS,
} from '../commands/command.ts';
import { flagValuePlaceholder, listFlags, type ValueKind } from '../commands/flag.ts';
import { NODE_SELECTOR_KEYWORDS, PARTITION_LAYOUT_KEYWORDS } from '../commands/node-set.ts';
import type { OtherClusters } from '../commands/other-clusters.ts';
import { listAvailableCommands } from '../commands/registry.ts';
import { type CompletionCandidate, completeKey } from './key-completion.ts';
import { mayChange } from './line-kind.ts';
import { parseRepeatCount } from './repeat.ts';
import { findCommandOrEquivalent, REDIS_ETCD_COMMAND_NAMES } from './spellings.ts';

export type { CompletionCandidate };

/**
 * Completion candidates for a typed command line. The chosen one replaces `line.slice(from, to)`.
 */
export interface CommandLineCompletion {
  readonly from: number;
  readonly to: number;
  readonly candidates: readonly CompletionCandidate[];
}

interface Position {
  readonly spec: CommandSpec | null;
  /** Whether a repeat count precedes the typed command, as in `5 put k v`. */
  readonly repeated: boolean;
  readonly words: readonly CommandLineWord[];
  readonly typed: string;
  readonly from: number;
  readonly flag: string | null;
  readonly position: number;
  readonly flagsEnded: boolean;
}

/**
 * Returns the completion candidates for a command line. Never throws. Keys are read `stale`, so it
 * works without a leader.
 */
export async function completeCommandLine(
  line: string,
  cursor: number,
  driver: ClusterDriver,
  surface: CommandSurface = 'shell',
  clusters?: OtherClusters,
): Promise<CommandLineCompletion> {
  const specs = listAvailableCommands(surface, capabilitiesOf(driver));
  const place = positionOf(line.slice(0, cursor), specs);
  if (place === null) return { from: cursor, to: cursor, candidates: [] };
  const candidates = await (takesCluster(place)
    ? clusterCandidates(place.typed, clusters)
    : candidatesAt(place, specs, driver));
  return { from: place.from, to: cursor, candidates };
}

/**
 * Returns the common prefix of all completion candidates if it is longer than the typed text; null
 * otherwise.
 */
export function commonCompletionPrefix(
  completion: CommandLineCompletion,
  line: string,
): string | null {
  const [first, ...others] = completion.candidates.map((candidate) => candidate.text);
  if (first === undefined) return null;

  let length = first.length;
  for (const other of others) {
    while (!other.startsWith(first.slice(0, length))) length -= 1;
  }

  // The prefix must not end inside a surrogate pair or an escape sequence.
  const common = first
    .slice(0, length)
    .replace(first.startsWith('"') ? /\p{Cs}$|\\+(x.?|u[^}]*)?$/u : /\p{Cs}$/u, '');

  const typed = line.slice(completion.from, completion.to);
  return common.length > typed.length ? common : null;
}

/** What Tab writes in place of the typed word; null if the candidates share nothing more. */
export function completedWord(completion: CommandLineCompletion, line: string): string | null {
  const [only, second] = completion.candidates;
  if (only === undefined || second !== undefined) return commonCompletionPrefix(completion, line);
  return only.isFolder ? only.text : `${only.text} `;
}

/** Each frame may ask about thousands of lines, so the answers are kept with their history. */
const changesByHistory = new WeakMap<readonly string[], Map<string, boolean>>();

/**
 * The rest of the newest history line that begins with `line`; empty if there is none. A change is
 * offered only if it is in `typedHere`, since any other may have been meant for another cluster.
 */
export function suggestFromHistory(
  line: string,
  history: readonly string[],
  typedHere: ReadonlySet<string>,
): string {
  if (line.trim() === '') return '';
  const changes = changesByHistory.getOrInsertComputed(history, () => new Map());
  const found = history.findLast(
    (past) =>
      past !== line &&
      past.startsWith(line) &&
      (typedHere.has(past) || !changes.getOrInsertComputed(past, mayChange)),
  );
  return found?.slice(line.length) ?? '';
}

/**
 * The arguments that a command still lacks, such as `VALUE [--deadline] [--secret]`; empty if
 * unknown.
 */
export function remainingArgumentsHint(line: string, surface: CommandSurface = 'shell'): string {
  const place = positionOf(line, listAvailableCommands(surface, null), true);
  if (place === null) return '';
  if (place.spec === null) {
    return place.repeated && place.words.length === 0 ? 'COMMAND: the command to repeat' : '';
  }
  if (place.flag !== null) {
    const flag = listFlags(place.spec.flags).find((candidate) => candidate.name === place.flag);
    if (place.flag === FORM) return OUTPUT_FORMATS.join('|');
    return flag === undefined ? '' : flagValuePlaceholder(flag);
  }

  const params = place.spec.params.slice(place.position).map((param) => {
    const name = param.name.toUpperCase();
    return param.required ? name : `[${name}]`;
  });

  const used = new Set(
    place.words.filter((word) => !word.quoted).map((word) => word.text.split('=')[0]),
  );

  const flags = listFlags(place.spec.flags)
    .filter((flag) => !used.has(`--${flag.name}`))
    .map((flag) => `[--${flag.name}]`);

  return [...params, ...flags].join(' ');
}

/** What is being typed at the end of `before`. With `behind`, the last word counts as finished. */
function positionOf(
  before: string,
  specs: readonly CommandSpec[],
  behind = false,
): Position | null {
  const words = splitUnfinished(before);
  if (words === null) return null;

  const last = words.at(-1);
  const touching = !behind && last !== undefined && last.end === before.length;
  const done = touching ? words.slice(0, -1) : words;
  const typed = touching ? last.text : '';
  const from = touching ? last.start : before.length;
  const repeated = startsWithCount(done);
  const counted = repeated ? done.slice(1) : done;
  const command =
    counted[0]?.text === 'at' && counted.length > 1
      ? counted.slice(counted[2]?.text === '--isolate' ? 3 : 2)
      : counted;

  const isHelp = command[0]?.text === 'help';
  const subject = isHelp ? command.slice(1) : command;
  const verb = subject[0]?.text === 'fault' ? subject.slice(1) : subject;
  const name = verb[0];
  const base = { repeated, words: verb, typed, from, flag: null, position: 0, flagsEnded: false };
  if (name === undefined) return { ...base, spec: null };

  const spec = isHelp ? null : findCommandOrEquivalent(name.text, specs);
  return spec === null ? null : { ...base, spec, ...progress(spec, verb.slice(1)) };
}

function startsWithCount(words: readonly CommandLineWord[]): boolean {
  const [first] = words;
  // A repeat count is only valid with a command after it. This empty word represents the command
  // that is not typed yet.
  const rest = { text: '', start: 0, end: 0, quoted: false };
  try {
    return first !== undefined && parseRepeatCount([first, rest]) !== null;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return false;
  }
}

/**
 * Splits an unfinished command line into words. An open quote counts as closed at the end of the
 * line.
 */
export function splitUnfinished(before: string): readonly CommandLineWord[] | null {
  for (const closing of ['', '"', "'"]) {
    try {
      return splitCommandLine(before + closing).map((word) => ({
        ...word,
        end: Math.min(word.end, before.length),
      }));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  }
  return null;
}

/** The flag for the output format, which every command accepts. */
const FORM = 'write-out';
const FORM_FLAGS: readonly string[] = ['-w', `--${FORM}`];

function progress(
  spec: CommandSpec,
  words: readonly CommandLineWord[],
): Pick<Position, 'flag' | 'position' | 'flagsEnded'> {
  let position = 0;
  let flag: string | null = null;
  let flagsEnded = false;
  for (const word of words) {
    if (flag !== null) {
      flag = null;
    } else if (!flagsEnded && !word.quoted && FORM_FLAGS.includes(word.text)) {
      flag = FORM;
    } else if (!flagsEnded && !word.quoted && word.text === '--') {
      flagsEnded = true;
    } else if (!flagsEnded && !word.quoted && word.text.startsWith('--')) {
      const found = listFlags(spec.flags).find((candidate) => `--${candidate.name}` === word.text);
      flag = found !== undefined && found.kind !== null ? found.name : null;
    } else if (spec.params[position]?.rest !== true) {
      position += 1;
    }
  }

  return { flag, position, flagsEnded };
}

function takesCluster({ spec, flag, position, typed }: Position): boolean {
  const value =
    flag === null
      ? spec?.params[position]
      : listFlags(spec?.flags ?? {}).find(({ name }) => name === flag);
  return value?.kind === 'cluster' && !typed.startsWith('-');
}

async function clusterCandidates(
  typed: string,
  clusters?: OtherClusters,
): Promise<readonly CompletionCandidate[]> {
  const names = (await clusters?.listNames()) ?? [];
  return withPrefix(
    names.map((text) => ({ text, summary: '' })),
    typed,
  );
}

function candidatesAt(
  place: Position,
  specs: readonly CommandSpec[],
  driver: ClusterDriver,
): Promise<readonly CompletionCandidate[]> {
  const { spec, typed } = place;
  if (spec === null) return Promise.resolve(commandCandidates(place, specs));
  if (place.flag !== null) {
    const flag = listFlags(spec.flags).find((candidate) => candidate.name === place.flag);
    return valuesOf(
      flag?.kind ?? 'text',
      place.flag === FORM ? OUTPUT_FORMATS : flag?.choices,
      typed,
      driver,
    );
  }
  if (typed.startsWith('-') && !place.flagsEnded) {
    const used = new Set(place.words.map((word) => word.text));
    const flags = listFlags(spec.flags).filter((flag) => !used.has(`--${flag.name}`));
    return Promise.resolve(
      withPrefix(
        [
          ...flags.map((flag) => ({ text: `--${flag.name}`, summary: flag.summary })),
          ...(FORM_FLAGS.some((word) => used.has(word))
            ? []
            : [{ text: '-w', summary: `show it as ${OUTPUT_FORMATS.join(', ')}` }]),
        ],
        typed,
      ),
    );
  }

  const param = spec.params[place.position];
  return param === undefined ? Promise.resolve([]) : valuesAt(param, typed, driver);
}

async function valuesAt(
  { kind, choices, extraChoices }: CommandParamSpec,
  typed: string,
  driver: ClusterDriver,
): Promise<readonly CompletionCandidate[]> {
  const values = await valuesOf(kind, choices, typed, driver);
  return extraChoices === undefined
    ? values
    : [...values, ...withPrefix(wordsOf(extraChoices), typed)];
}

/** Aliases, and commands of redis-cli and etcdctl, are offered only if no command name matches. */
function commandCandidates(
  place: Position,
  specs: readonly CommandSpec[],
): readonly CompletionCandidate[] {
  if (place.words.length > 0) return [];
  const typed = place.typed.toLowerCase();
  const offered = place.repeated ? specs.filter((spec) => spec.action === undefined) : specs;
  const commands = offered.map((spec) => ({ text: spec.name, summary: spec.summary }));
  const own = withPrefix(
    place.from === 0 ? [...commands, { text: 'help', summary: 'Explain a command.' }] : commands,
    typed,
  );
  if (own.length > 0) return own;

  const aliases = offered.flatMap(({ name, aliases }) =>
    aliases.map((text) => ({ text, summary: `The same as ${name}.` })),
  );

  const known = new Set(aliases.map(({ text }) => text));
  const foreign = REDIS_ETCD_COMMAND_NAMES.filter((text) => !known.has(text)).map((text) => ({
    text,
    summary: '',
  }));

  return withPrefix([...aliases, ...foreign], typed);
}

function withPrefix(
  candidates: readonly CompletionCandidate[],
  typed: string,
): readonly CompletionCandidate[] {
  return candidates.filter((candidate) => candidate.text.startsWith(typed));
}

async function valuesOf(
  kind: ValueKind,
  choices: readonly string[] | undefined,
  typed: string,
  driver: ClusterDriver,
): Promise<readonly CompletionCandidate[]> {
  if (choices !== undefined) {
    return withPrefix(
      choices.map((text) => ({ text, summary: '' })),
      typed,
    );
  }
  if (kind === 'key') return completeKey(driver.kv, typed);
  if (kind === 'groups') {
    return [...nodesFor(typed, driver), ...withPrefix(wordsOf(PARTITION_LAYOUT_KEYWORDS), typed)];
  }
  if (kind === 'node' || kind === 'node-set') return nodesFor(typed, driver);

  return [];
}

const wordsOf = (words: ReadonlyMap<string, string>): readonly CompletionCandidate[] =>
  [...words].map(([text, summary]) => ({ text, summary }));

/** Completes the last node name in a list like `n1,n2`, also after a `!`. */
function nodesFor(typed: string, driver: ClusterDriver): readonly CompletionCandidate[] {
  const head = /^(?:.*,)?!?/.exec(typed)?.[0] ?? '';
  const status = driver.status();
  const nodes = status.nodes.map((node) => ({
    text: node.id,
    summary: node.id === status.leader ? 'leads' : node.state,
  }));
  const names = [...nodes, ...wordsOf(NODE_SELECTOR_KEYWORDS)];
  return withPrefix(names, typed.slice(head.length)).map(({ text, summary }) => ({
    text: head + text,
    summary,
  }));
}
