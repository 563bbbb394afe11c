/**
 * Nodes inside a test's process log to its standard error. `npm test` drops those lines, and a run
 * of single files shows them.
 */
import { IS_SHORT_RUN } from './levels.ts';

const NODE_LOG_LINE = /^\{"time":"[^"]+","node":/;

if (IS_SHORT_RUN) {
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text: string | Uint8Array, ...rest: never[]) =>
    write(typeof text === 'string' && NODE_LOG_LINE.test(text) ? '' : text, ...rest);
}
