/**
 * The steps that install.sh gives to the program (install-script.ts). The two may come from
 * different releases, so a step keeps its name, its arguments and its output.
 */
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { isExecutable } from '../base/package-files.ts';
import { editedFileText } from '../base/text/edited-text.ts';
import { parseChoice } from '../commands/flag.ts';
import { type CliCommandInvocation, writeWithBackpressure } from '../commands/terminal/io.ts';

const STEPS = ['is-executable', 'identity', 'last-index', 'same-config', 'problem'] as const;

interface StatusJson {
  readonly nodes?: readonly {
    readonly id: string;
    readonly role?: unknown;
    readonly lastIndex: number;
    readonly halted?: unknown;
  }[];
}

const readConfig = (path: string): { readonly id: string; readonly clusterId: string } =>
  JSON.parse(editedFileText(readFileSync(path), path));

export async function runInstallStepCommand({ io, args }: CliCommandInvocation): Promise<number> {
  const [step = '', argument = ''] = args;
  const print = (line: string): Promise<number> =>
    writeWithBackpressure(io.out, `${line}\n`).then(() => 0);
  switch (parseChoice(step, 'the step', STEPS)) {
    case 'is-executable':
      return isExecutable() ? 0 : 1;
    case 'identity': {
      const { id, clusterId } = readConfig(argument);
      return print(`${id} of the cluster ${clusterId}`);
    }
    case 'last-index':
      return print(String(JSON.parse(argument).log.last));
    case 'same-config':
      return isDeepStrictEqual(readConfig('node.json'), readConfig(argument)) ? 0 : 1;
    case 'problem':
      return print(findProblem(JSON.parse((await text(io.input)) || '{}'), Number(argument)));
  }
}

/** A restored log begins at a high index, so a log that ends before it lacks the restored data. */
function findProblem({ nodes }: StatusJson, restoredIndex: number): string {
  const { id } = readConfig('node.json');
  const own = nodes?.find((node) => node.id === id);
  if (!own?.role) return 'it does not answer';
  if (own.lastIndex < restoredIndex) return 'it lacks the restored data';
  return own.halted ? 'it has halted' : '';
}
