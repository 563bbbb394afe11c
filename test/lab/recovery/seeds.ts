/**
 * `node test/lab/recovery/seeds.ts FIRST [LAST]` runs these seeds. For a single one it prints the
 * trace.
 */
import { RecoveryRun } from './run.ts';

const [first = 1, last = first] = process.argv.slice(2).map(Number);
let begun = 0;
let failed = 0;
for (let seed = first; seed <= last; seed += 1) {
  const run = new RecoveryRun(seed);
  try {
    begun += Number(await run.run());
  } catch (error) {
    failed += 1;
    console.log(`seed ${seed}:`, first === last ? error : String(error));
  }
  if (first === last) console.log(run.world.trace.join('\n'));
}
console.log(`${last - first + 1} seeds, ${begun} began a new cluster, ${failed} failed`);
process.exitCode = Number(failed > 0);
