/**
 * What a read costs, by the node that answers it and by its consistency. Three nodes. Linux. Run
 * with:
 *
 *     npm run bench -- reads [--rounds 5] [--seconds 3]
 */
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { startOurs } from './etcd/contenders.ts';
import { measureInTurn, prepare, type Trial } from './etcd/measure.ts';
import { formatSamples, printMarkdown, tableHead, tableRow } from './samples.ts';

const { values } = argumentsOf(import.meta.filename, {
  rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '3' },
});
const READS: readonly (readonly [string, Pick<Trial, 'mix' | 'clients' | 'readFrom'>])[] = [
  ['get', { mix: 'get', clients: 1 }],
  ['get, `--consistency lease`', { mix: 'lease', clients: 1 }],
  ['get', { mix: 'get', clients: 64 }],
  ['get, `--consistency lease`', { mix: 'lease', clients: 64 }],
  ['range of 100', { mix: 'range', clients: 16 }],
  ['range of 100, `--read-from any`', { mix: 'range', clients: 16, readFrom: 'any' }],
];

const cleanup = new Cleanup();
try {
  const store = await startOurs(cleanup.home('raftkv-reads-'), 3, { leaseReads: true });
  cleanup.add(() => store.stop());
  await prepare(store);
  const trials = READS.map(([, read]) => ({ store, connections: read.clients, ...read }));
  const measured = await measureInTurn(trials, Number(values.rounds), Number(values.seconds));
  printMarkdown(tableHead(['read', 'clients', 'reads/s (range)', 'leader µs', 'follower µs']));
  for (const [i, [name, { clients }]] of READS.entries()) {
    const cell = (figure: 'perSecond' | 'leader' | 'follower'): string =>
      formatSamples(measured[i]?.map((each) => each[figure]) ?? []);
    printMarkdown(
      tableRow([name, `${clients}`, cell('perSecond'), cell('leader'), cell('follower')]),
    );
  }
} finally {
  await cleanup.run();
}
