/**
 * What a benchmark was asked for: `--help` prints what stands at the top of its file, and so does a
 * flag that it does not have.
 */
import { readFileSync } from 'node:fs';
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util';

/**
 * Ends the process, after the help with 0 and after a mistake with 2. `file`: the benchmark's own.
 */
export function argumentsOf<Options extends ParseArgsOptionsConfig>(
  file: string,
  options: Options,
) {
  if (process.argv.slice(2).some((word) => word === '--help' || word === '-h')) {
    console.log(describedAtTop(file));
    process.exit(0);
  }

  try {
    const parsed = parseArgs<{ options: Options; allowPositionals: true }>({
      options,
      allowPositionals: true,
    });
    checkSampleCounts(parsed.values);
    return parsed;
  } catch (error) {
    console.error(
      `${error instanceof Error ? error.message : String(error)}\n\n${describedAtTop(file)}`,
    );
    process.exit(2);
  }
}

/** A benchmark without samples would print zeros as its results. */
function checkSampleCounts(values: Readonly<Record<string, unknown>>): void {
  for (const name of ['rounds', 'trials']) {
    const value = values[name];
    if (typeof value === 'string' && !/^[1-9]\d*$/.test(value)) {
      throw new Error(`--${name} must be a whole number of at least 1, not "${value}".`);
    }
  }
}

function describedAtTop(file: string): string {
  const [, text = ''] = /\/\*\*([\s\S]*?)\*\//.exec(readFileSync(file, 'utf8')) ?? [];
  return text.replaceAll(/^ *\* ?/gm, '').trim();
}
