/**
 * Puts in this store and in the key-value store of NATS, each with three nodes and its own client
 * for Node, in short rounds that alternate. NATS runs with `sync_interval: always`. It has no
 * linearizable reads, so gets are not compared. Linux. Run with:
 *
 *     npm run bench -- nats [--rounds 20] [--seconds 0.4] [--clients 1,64,256/16]
 *
 * It needs nats-server 2.11 or newer, on the PATH or at the path in NATS_SERVER. `--clients`:
 * CLIENTS with a connection each, or CLIENTS/CONNECTIONS.
 */
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { startOurs } from '../etcd/contenders.ts';
import { measureInTurn } from '../etcd/measure.ts';
import { formatRow, TABLE_HEAD } from '../etcd/table.ts';
import { describeMachine } from '../machine.ts';
import { printMarkdown } from '../samples.ts';
import { NATS_MISSING, natsVersion, startNats } from './nats-cluster.ts';

const { values } = argumentsOf(import.meta.filename, {
  rounds: { type: 'string', default: '20' },
  seconds: { type: 'string', default: '0.4' },
  clients: { type: 'string', default: '1,64,256/16' },
});

const version = natsVersion();
if (version === null) {
  console.error(NATS_MISSING);
  process.exit(1);
}

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-nats-');
try {
  const ours = await startOurs(home, 3);
  cleanup.add(() => ours.stop());
  const stores = [ours, await startNats(home, cleanup)];
  console.log(`${describeMachine()}\n`);
  printMarkdown(TABLE_HEAD);
  for (const size of values.clients.split(',')) {
    const [clients = 1, connections = clients] = size.split('/').map(Number);
    const [first = [], second = []] = await measureInTurn(
      stores.map((store) => ({ store, clients, connections })),
      Number(values.rounds),
      Number(values.seconds),
    );
    const row = { nodes: 3, load: 'put', clients: `${clients} / ${connections}` };
    printMarkdown(formatRow({ ...row, against: `NATS ${version}`, first, second }));
  }
} finally {
  await cleanup.run();
}
