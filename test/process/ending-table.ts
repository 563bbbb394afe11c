/** The lines with which endings.test.ts takes each command through a lost output and a signal. */

export interface Ending {
  /** Whether a lost reader keeps it from finishing, so that its error names the reader. */
  readonly isCutShort?: boolean;
  /** Words of bash after the program's name. They run in a folder of their own. */
  readonly line: string;
  /** The nodes of the running cluster that it needs. Without them, it gets an empty home. */
  readonly nodes?: 1 | 3;
  /** A line of bash that runs first, in which `rk` is the program. */
  readonly before?: string;
  /** Its own exit code, which a closed reader does not change. The default is 0. */
  readonly exit?: number;
  /** Its code if the signal cancels a request, which it may send while its output waits. */
  readonly cancelledExit?: number;
  /** Whether it also writes a file in its folder, for which there may be no room. */
  readonly writesFile?: boolean;
  readonly needs?: readonly string[];
  /** Whether `npm test` runs it too. */
  readonly isSample?: boolean;
}

const onKeys = (line: string, more: Partial<Ending> = {}): Ending => ({
  line,
  nodes: 1,
  before: "rk sh -c 'put a 1' -c 'put b 2' -c 'put c 3' -c 'del c'",
  ...more,
});

const onThree = (line: string, before = 'true', more: Partial<Ending> = {}): Ending => ({
  line,
  nodes: 3,
  before: `rk fault heal; rk can-stop n1 --wait 1m && ${before}`,
  ...more,
});

const onEtcd = (line: string, more: Partial<Ending> = {}): Ending => ({
  line,
  before: 'rk start 1 --engine etcd --detach',
  needs: ['etcd'],
  ...more,
});

const STARTED = 'rk start 1 --detach';
const STOPPED = `${STARTED} && rk put a 1 && rk backup keys.backup && rk stop`;
const INIT = 'init --node n1=127.0.0.1:1 --out prod';
const SCENARIO = String.raw`printf 'cluster 1\nput a 1\n' >short.txt`;
const HISTORY = `echo '{"process":"c1","call":1,"return":2,"op":"put","key":"x","value":"1","outcome":"ok"}' >history`;
const RECORDING = [
  { raftkvRecording: 1, cluster: 'demo', saved: 1 },
  {
    time: 1,
    key: true,
    cluster: { name: 'demo', dir: null, leader: null, term: 1, order: [] },
    nodes: [],
    faults: [],
    events: [
      { seq: 1, time: 1, node: null, kind: 'command', severity: 'info', text: 'heal', fault: null },
    ],
  },
]
  .map((line) => `echo '${JSON.stringify(line)}' >>recording`)
  .join('; ');

export const ENDINGS: readonly Ending[] = [
  onKeys('put a 2'),
  onKeys('get a', { isSample: true }),
  onKeys('get c --json', { exit: 3 }),
  onKeys('del a'),
  onKeys('range'),
  onKeys('keys'),
  onKeys('search a'),
  onKeys('diff a b', { exit: 3 }),
  onKeys('copy a c'),
  onKeys('rename a c'),
  onKeys('revert a --dry-run', { before: 'rk put a 0 && rk put a 1' }),
  onKeys('usage'),
  onKeys('cas a 1 2'),
  onKeys('cas a 7 2', { exit: 3, isSample: true }),
  onKeys("txn 'put a 2'"),
  onKeys('lease grant 1s'),
  onKeys('lease keep-alive $(<id)', { before: 'rk lease grant 10s >id' }),
  onKeys('lock job'),
  onKeys('claim job me'),
  onKeys('claim job --listen'),
  onKeys('locks --json'),
  onKeys('history a'),
  onKeys('watch a --rev $(<rev)', {
    before: String.raw`rk put a 1 --json | sed -E 's/.*"revision":([0-9]+).*/\1/' >rev`,
  }),
  onKeys('compact'),
  onKeys("sh -c 'get a'"),
  onKeys("sh -c 'get a' -c 'put a 2'", {
    exit: 1,
    isCutShort: true,
    cancelledExit: 4,
    isSample: true,
  }),
  onKeys('import keys.env', { before: 'echo A=1 >keys.env' }),
  onKeys('export -', { exit: 1, isCutShort: true }),
  onKeys('export keys.ndjson', { writesFile: true }),
  onKeys('backup -', { exit: 1, isCutShort: true, isSample: true }),
  onKeys('backup keys.backup', { writesFile: true, isSample: true }),
  onKeys('bench --seconds 1 --clients 1 --rate 20 --warm-up 0 --out run.json', {
    writesFile: true,
  }),
  onKeys('attach'),
  onKeys('status'),
  onKeys('nodes'),
  onKeys('clients --json'),
  onKeys('member ls'),
  onKeys('why'),
  onKeys('doctor'),
  onKeys('can-stop n1', { exit: 1, isSample: true }),
  onKeys('ls'),
  onKeys('cluster add live $(cat url) --token-file "$RAFTKV_HOME/default/client.token"', {
    before: "rk nodes --json | grep -o 'ws://[0-9.:]*' | head -1 >url",
  }),
  onKeys('token ls --json'),

  onThree('fault kill n3'),
  onThree('fault restart n3'),
  onThree('fault pause n3'),
  onThree('fault resume n3', 'rk fault pause n3'),
  onThree('fault isolate n3'),
  onThree('fault partition n1,n2 / n3'),
  onThree('fault link n1 n2 --delay 1ms'),
  onThree('fault cut n1 n2'),
  onThree('fault lose-reply client:other'),
  onThree('fault disk n3 --slow 1..2'),
  onThree('fault clock n3 --rate 1.1'),
  onThree('fault stall n3 50ms'),
  onThree('fault power-loss n3'),
  onThree('fault heal', 'rk fault cut n1 n2'),
  onThree('fault undo', 'rk fault cut n1 n2'),
  onThree('fault ls', 'rk fault cut n1 n2'),
  onThree('transfer n1', '{ rk transfer n2 || true; }'),
  onThree('elect n3', '{ rk transfer n2 || true; }'),
  onThree('refill n3 --yes', '{ rk transfer n2 || true; }'),
  onThree('fault rot n3', '{ rk transfer n2 || true; }'),
  onThree('trust n1 --json', 'true', { exit: 1 }),

  onEtcd('snapshot save -', { exit: 1, isCutShort: true }),
  onEtcd('snapshot save etcd.db', { writesFile: true }),
  onEtcd('defragment all --yes'),
  onEtcd('disarm --yes'),

  { line: 'start 1' },
  { line: 'start 1 --detach' },
  { line: 'stop', before: STARTED },
  { line: 'rm --yes', before: STOPPED },
  { line: 'separate --yes', before: STOPPED },
  { line: 'inspect $RAFTKV_HOME/default/n1', before: STOPPED },
  {
    line: 'recover --yes',
    before:
      'rk start 3 --detach && rk can-stop n1 --wait 1m && rk stop && rm -r $RAFTKV_HOME/default/n[23]/data/*',
  },
  { line: 'restore keys.backup 1 --replace', before: STOPPED, writesFile: true },
  { line: 'env', before: `${STARTED} --etcd-api` },
  { line: 'certificate app --out tls', before: `${STARTED} --etcd-api`, writesFile: true },
  { line: INIT, writesFile: true },
  { line: 'sync --offline --yes --cluster ./prod', before: `rk ${INIT}` },
  { line: 'renew --yes --cluster ./prod', before: `rk ${INIT}` },
  { line: 'node --config prod/n1/node.json --check', before: `rk ${INIT}` },
  { line: 'install-step identity prod/n1/node.json', before: `rk ${INIT}` },

  { line: 'replay recording', before: RECORDING },
  { line: 'learn ls' },
  { line: 'learn skip-list --plain --answers b,a', exit: 130, isCutShort: true },
  { line: 'scenario short.txt', before: SCENARIO, exit: 130, isCutShort: true },
  { line: 'scenario short.txt --update --json', before: SCENARIO, writesFile: true },
  { line: 'simulate --seed 1 --seconds 1 --trace trace --json', writesFile: true },
  { line: 'explore --only 1 -- true', exit: 1 },
  { line: 'torture --seconds 1 --seed 1 --nodes 3 --clients 2 --faults kill --least 1 --out run' },
  { line: 'check history --html page.html', before: HISTORY, writesFile: true },
  { line: 'unpack package', writesFile: true },
  { line: 'config' },
  { line: 'completion bash' },
  { line: "complete-line -- 'raftkv-tui fault k'" },
  { line: 'help' },
];

/** The commands that have no row, and why. */
export const WITHOUT_OUTPUT: Readonly<Record<string, string>> = {
  debug: 'it runs only on a terminal',
  reset: 'it writes only to a terminal',
  guard: 'it prints nothing',
};
