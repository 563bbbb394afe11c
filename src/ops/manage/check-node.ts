/** `node --check`: prints what stands in the way of a node's next start. */
import { resolveNames } from '../../store/node/check/address.ts';
import { checkNextStart } from '../../store/node/check/start-check.ts';
import type { StartProblem } from '../../store/replica/status.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

const VERDICTS = [
  { level: 'fatal', exit: 78, text: 'cannot start' },
  { level: 'error', exit: 1, text: 'may start, but cannot do its work' },
] as const;
const PASSED = { exit: 0, text: 'has passed the check' };

export async function runNodeCheck({ globals, io }: Pick<CliCommandInvocation, 'globals' | 'io'>, file: string): Promise<number> {
  const { loaded, problems: found } = await checkNextStart(file);
  const names = await resolveNames(loaded?.config.members.map(({ url }) => url) ?? []);
  const unresolved = names
    .filter(({ error }) => error !== undefined)
    .map(
      ({ error, host }): StartProblem => ({
        topic: 'address',
        level: 'warning',
        text: `this machine cannot resolve ${host} (${error})`,
      }),
    );
  const problems = [...found, ...unresolved];
  const verdict = VERDICTS.find(({ level }) => problems.some((problem) => problem.level === level)) ?? PASSED;
  const lines = problems.flatMap(({ level, remedy, text }) => [
    `${level}: ${text}`,
    ...(remedy === undefined ? [] : [`   -> ${remedy}`]),
  ]);
  await printLinesOrJson(io, globals, [...lines, `${loaded?.config.id ?? 'The node'} ${verdict.text}.`], {
    ok: verdict === PASSED,
    problems,
    names,
  });
  return verdict.exit;
}
