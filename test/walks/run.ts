/**
 * `npm run prove:walks -- --seed 1 --walks 1000000` runs random walks on the core, and prints the
 * first that fail.
 */
import { parseArgs } from 'node:util';
import { STARTS, walk } from './walk.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    walks: { type: 'string', default: '10000' },
    failures: { type: 'string', default: '1' },
  },
});
const [first = 0, walks = 0, maxFailures = 0] = [values.seed, values.walks, values.failures].map(
  Number,
);
if (![first, walks, maxFailures].every((value) => Number.isSafeInteger(value) && value > 0)) {
  console.error('--seed, --walks and --failures must be positive whole numbers.');
  process.exit(2);
}

const startedAt = performance.now();
let done = 0;
let failed = 0;
while (done < walks && failed < maxFailures) {
  const failure = walk(first + done);
  done += 1;
  if (failure !== null) {
    failed += 1;
    console.log(`${failure}\n`);
  }
  if (done % 50_000 === 0) console.error(`${done} of ${walks} walks`);
}
const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
console.log(
  `${done} walks from seed ${first} and ${STARTS.flat().length} starting points in ${seconds} s: ${failed} failed`,
);
process.exitCode = failed === 0 ? 0 : 1;
