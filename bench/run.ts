/** `npm run bench -- NAME [ARGUMENTS]` runs one benchmark. The name may begin with `bench:`. */
import { BENCHMARKS } from './benchmarks.ts';

// The benchmark reads the remaining arguments as its own.
const [name = '--help'] = process.argv.splice(2, 1);
const file = BENCHMARKS.get(name.replace(/^bench:/, ''));
const usage = `Usage: npm run bench -- NAME [ARGUMENTS]
Names: ${[...BENCHMARKS.keys()].join(', ')}
To see what one measures: npm run bench -- NAME --help`;

if (file !== undefined) {
  await import(`./${file}`);
} else if (name === '--help' || name === '-h') {
  console.log(usage);
} else {
  console.error(`There is no benchmark named "${name}".\n\n${usage}`);
  process.exitCode = 2;
}
