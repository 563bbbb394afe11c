import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';

const ARGUMENTS = resolve(import.meta.dirname, '../../../bench/arguments.ts');
const BENCHMARK = `
  import { argumentsOf } from ${JSON.stringify(ARGUMENTS)};
  const count = { type: 'string', default: '5' };
  const { values } = argumentsOf(${JSON.stringify(ARGUMENTS)}, { rounds: count, trials: count });
  console.log(values.rounds, values.trials);
`;

function runWith(...words: string[]) {
  const line = ['--input-type=module', '--eval', BENCHMARK, 'benchmark', ...words];
  return spawnSync(process.execPath, line, { encoding: 'utf8' });
}

describe('the arguments of a benchmark', () => {
  it('accept a whole number of rounds and trials', () => {
    expect(runWith('--trials', '10')).toMatchObject({ status: 0, stdout: '5 10\n' });
  });

  it.each([
    ['--trials', '0'],
    ['--trials', 'abc'],
    ['--rounds', '0.5'],
  ])('refuse %s %s', (flag, value) => {
    const { status, stdout, stderr } = runWith(flag, value);

    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr).toContain(`${flag} must be a whole number of at least 1, not "${value}".`);
  });
});
