/**
 * How long a one-shot command takes as a whole process, beside a Node that runs nothing, and beside
 * etcdctl if it is installed. Run with:
 *
 *     npm run bench -- commands [--rounds 30]
 *
 * The commands take turns in each round, on three nodes. The first round fills the cache of
 * compiled code and does not count.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { startOurs } from './etcd/contenders.ts';
import {
  formatFigure,
  formatRatios,
  median,
  printMarkdown,
  tableHead,
  tableRow,
} from './samples.ts';

const PROGRAM = join(import.meta.dirname, '../bin/raftkv-tui.js');
const { values } = argumentsOf(import.meta.filename, { rounds: { type: 'string', default: '30' } });

const cleanup = new Cleanup();
try {
  const home = cleanup.home('raftkv-commands-');
  const { url } = await (await startOurs(home, 3, { etcdApi: true })).leader();
  const env = { ...process.env, RAFTKV_HOME: home };
  const ours = (line: string): [string, string[]] => [
    `raftkv-tui ${line}`,
    [process.execPath, PROGRAM, ...line.split(' '), '--cluster', 'ours-3'],
  ];
  const commands: [string, string[]][] = [
    ['node -e 0', [process.execPath, '-e', '0']],
    ...['put k v', 'get k', 'status'].map(ours),
  ];
  if (spawnSync('etcdctl', ['version']).status === 0) {
    commands.push(['etcdctl get k', ['etcdctl', '--endpoints', new URL(url).host, 'get', 'k']]);
  }
  const rows = commands.map(([name, words]) => ({ name, words, ms: [] as number[] }));
  for (let round = 0; round <= Number(values.rounds); round += 1) {
    for (const {
      words: [program = '', ...args],
      ms,
    } of round % 2 === 0 ? rows : rows.toReversed()) {
      const began = performance.now();
      execFileSync(program, args, { env });
      if (round > 0) ms.push(performance.now() - began);
    }
  }
  printMarkdown(tableHead(['command', 'ms', 'times bare Node (95 % interval)']));
  for (const { name, ms } of rows) {
    printMarkdown(
      tableRow([`\`${name}\``, formatFigure(median(ms)), formatRatios(ms, rows[0]?.ms ?? [])]),
    );
  }
} finally {
  await cleanup.run();
}
