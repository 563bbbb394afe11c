/** `node --check`: prints what stands in the way of a node's next start. */
import type { StartProblem } from '../../protocol/status/status.ts';
import { resolveNames } from '../../store/node/check/address.ts';
import { checkNextStart } from '../../store/node/check/start-check.ts';
import { checkStoredData } from '../../store/offline/check-stored-data.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

/**
 * Nothing else waits for this command, so it gives a slow disk or name server more time than a
 * start does.
 */
const TIMEOUT_MS = 10_000;

const VERDICTS = [
  { level: 'fatal', exit: 78, text: 'cannot start' },
  { level: 'error', exit: 1, text: 'may start, but cannot do its work' },
] as const;
const UNFINISHED = { exit: 1, text: 'could not be checked completely' };
const PASSED = { exit: 0, text: 'has passed the check' };

const isFailure = (problem: StartProblem): boolean =>
  VERDICTS.some(({ level }) => level === problem.level);

export async function runNodeCheck(
  { globals, io }: Pick<CliCommandInvocation, 'globals' | 'io'>,
  file: string,
): Promise<number> {
  const { loaded, problems: found } = await checkNextStart(file, undefined, TIMEOUT_MS);
  const isDataUsable = !found.some(
    (problem) => problem.topic === 'data' && (isFailure(problem) || problem.isUnfinished),
  );

  const stored = loaded !== null && isDataUsable ? await checkStoredData(loaded) : [];
  const names = await resolveNames(loaded?.config.members.map(({ url }) => url) ?? [], TIMEOUT_MS);
  const unresolved = names
    .filter(({ error }) => error !== undefined)
    .map(
      ({ error, host }): StartProblem => ({
        topic: 'address',
        level: 'warning',
        text: `this machine cannot resolve ${host} (${error})`,
      }),
    );

  const problems = [...found, ...stored, ...unresolved];
  const isComplete = ![...found, ...names].some(({ isUnfinished }) => isUnfinished);
  const verdict =
    VERDICTS.find(({ level }) => problems.some((problem) => problem.level === level)) ??
    (isComplete ? PASSED : UNFINISHED);

  const lines = problems.flatMap(({ level, remedy, text }) => [
    `${level}: ${text}`,
    ...(remedy === undefined ? [] : [`   -> ${remedy}`]),
  ]);

  await printLinesOrJson(
    io,
    globals,
    [...lines, `${loaded?.config.id ?? 'The node'} ${verdict.text}.`],
    {
      ok: verdict === PASSED,
      problems,
      names,
    },
  );

  return verdict.exit;
}
