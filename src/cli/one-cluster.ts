/** Refuses a command line that names two clusters, since one of them would silently win. */

import { resolve } from 'node:path';
import { UsageError } from '../base/usage-error.ts';
import { argvName, type CommandSpec } from '../commands/command.ts';
import type { GivenFlag } from '../commands/flag.ts';
import { bindArguments, takesValues } from '../commands/parse-arguments.ts';
import { isClusterUrl } from '../commands/terminal/etcd-target.ts';
import { repeatLine } from '../commands/terminal/repeat-line.ts';
import { isPath } from '../hosting/local/folder/home.ts';
import { REMOTE_KEYS } from './global-flags.ts';

interface TypedLine {
  readonly spec: CommandSpec;
  readonly positional: readonly string[];
  readonly given: readonly GivenFlag[];
}

interface Conflict {
  /** The two selections, as the message names them. */
  readonly names: readonly [string, string];
  /** The flags of the line that keeps only the first one. */
  readonly kept: readonly GivenFlag[];
}

/** `toWords` writes flags as words of the user's shell. */
export function assertOneCluster(
  line: TypedLine,
  toWords: (flags: readonly GivenFlag[]) => readonly string[],
): void {
  const conflict = findConflict(line);
  if (conflict === null) return;

  const { spec, positional } = line;
  const [first, second] = conflict.names;
  const kept = keepFirstCluster(line);

  const repeated = repeatLine(argvName(spec), { args: positional, flagWords: toWords(kept) }, {});
  const example = `, for example: ${repeated}`;
  throw new UsageError(`the line names two clusters: ${first} and ${second}`, {
    next: `leave one of them out${example}`,
    redactions: takesValues(spec) ? [[example, '']] : [],
  });
}

function keepFirstCluster(line: TypedLine): readonly GivenFlag[] {
  const conflict = findConflict(line);
  return conflict === null ? line.given : keepFirstCluster({ ...line, given: conflict.kept });
}

function findConflict(line: TypedLine): Conflict | null {
  return (
    findRepeated(line, 'cluster') ??
    findRepeated(line, 'home') ??
    findArgumentBesideName(line) ??
    findAddressBesideName(line)
  );
}

function findRepeated({ given }: TypedLine, key: 'cluster' | 'home'): Conflict | null {
  const normalize = (text: string): string =>
    key === 'home' || isPath(text) ? resolve(text) : text;
  const [first, ...others] = given.filter((each) => each.key === key);
  const second = others.find(({ text }) => normalize(text) !== normalize(first?.text ?? ''));
  if (first === undefined || second === undefined) return null;

  return {
    names: [`--${key} ${first.text}`, `--${key} ${second.text}`],
    kept: given.filter((each) => !others.includes(each)),
  };
}

/** `attach` and `cluster add` take a cluster as their argument, and `recover` the folder of a node. */
function findArgumentBesideName({ spec, positional, given }: TypedLine): Conflict | null {
  const name = given.find(({ key }) => key === 'cluster');
  if (name === undefined) return null;

  const argument =
    spec.targetsFrom === undefined
      ? spec.nodePath?.(bindArguments(spec, positional, given))
      : positional.slice(spec.targetsFrom).find((word) => word !== name.text);
  if (argument == null) return null;

  return {
    // An address may hold a password.
    names: [isClusterUrl(argument) ? 'an address' : argument, `--cluster ${name.text}`],
    kept: given.filter(({ key }) => key !== 'cluster'),
  };
}

function findAddressBesideName({ spec, given }: TypedLine): Conflict | null {
  const name = given.find(({ key }) => key === 'cluster');
  const address = given.find(({ key }) => key === 'url' || key === 'endpoints');
  if (name === undefined || address === undefined || spec.acceptsUrl === true) return null;

  return {
    names: [`--cluster ${name.text}`, `--${address.key}`],
    kept: given.filter(({ key }) => key in spec.flags || !REMOTE_KEYS.includes(key)),
  };
}
