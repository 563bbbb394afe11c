/** Commands that need their own process: its streams, its signals, or no running cluster. cli/loaders.ts loads their code. */

import { LIMITS } from '../../base/limits.ts';
import { UsageError } from '../../base/usage-error.ts';
import { MAX_WRITE_NUMBER } from '../../store/fault/plan-limits.ts';
import {
  type CommandDefinition,
  type CommandParamSpec,
  type CommandSpec,
  defineCommand,
  LESSON_LANGUAGES,
  THEME_NAMES,
} from './command.ts';
import { revisionFlag } from './common-args.ts';
import { type Flags, type FlagValues, flag } from './flag.ts';
import { HOST_NAME_FLAG, NODE_FLAGS } from './node-flags.ts';

export const IMPORT_FORMATS = ['ndjson', 'tsv', 'csv', 'json', 'env', 'properties', 'etcd', 'consul', 'backup'] as const;
export const EXPORT_FORMATS = ['ndjson', 'tsv', 'csv', 'json', 'spreadsheet'] as const;
export const COMPLETION_SHELLS = ['bash', 'zsh', 'fish'] as const;
export const BENCH_MIXES = ['put', 'get', 'lease', 'stale', 'range', 'mixed', 'txn', 'keep-alive'] as const;

const SCREEN_FLAGS = { ascii: flag.switch('draw with ASCII characters only'), theme: flag.choice('colours', THEME_NAMES) };
const CONSOLE_FLAGS = {
  ...SCREEN_FLAGS,
  screenReader: flag.switch('print sentences and a prompt instead of drawing a screen'),
  plain: flag.switch('without a terminal: events as text instead of JSON lines'),
};
export type ConsoleFlags = FlagValues<typeof CONSOLE_FLAGS>;

export const PROGRAM_COMMANDS = [
  program('start', {
    cluster: 'local',
    params: [param('[count]', 'how many nodes, 1 to 9 (default 5, or as many as the cluster has)')],
    group: 'clusters',
    summary: 'Create or resume a cluster on this machine, and open the console.',
    flags: {
      detach: flag.switch('do not open the console; print a summary and leave the nodes running'),
      engine: flag.choice('run members of etcd, which must be installed, instead of nodes of this store', ['etcd']),
      traffic: flag.switch('start with background traffic (the t key in the console)'),
      basePort: flag.integer('the first of consecutive ports (default: free ports, which the cluster then keeps)', 1, 65_535),
      ...NODE_FLAGS,
      snapshotEntries: flag.integer('log entries between snapshots, for a new cluster (default 100,000)', 1, 1e9),
      history: flag.integer(
        'old revisions that the nodes of a new cluster keep (default 50,000; with --etcd-api 400,000)',
        0,
        LIMITS.maxHistoryChanges,
      ),
      operationLog: flag.switch('record disk operations in a new cluster (needed for fault power-loss)'),
      ...CONSOLE_FLAGS,
    },
    examples: [
      'start',
      'start 5 --traffic',
      'start 3 --cluster demo',
      'start 3 --cluster real --engine etcd',
      'start 3 --etcd-api',
      'start 5 --detach && raftkv-tui put hello world',
    ],
    // Only the launch knows whether it changes more than resuming does: see `beforeChange`.
    effect: 'reads',
  }),
  program('init', {
    group: 'clusters',
    summary: 'Write a folder for each node of a new cluster, and the files for systemd, Compose or Kubernetes.',
    flags: {
      node: flag.list('the name and address of a node; repeat it for each machine', 'name=host:port'),
      out: flag.file('the folder to create; nothing is overwritten', 'dir'),
      name: flag.text('the name of the cluster (default: that of the folder)', 'name'),
      for: flag.choice('also write the files that run the nodes on this platform', ['systemd', 'compose', 'kubernetes']),
      nodes: flag.integer('the number of containers, instead of --node (default 3)', 1, LIMITS.maxNodes),
      image: flag.text('the image of the containers (default: raftkv-tui, tagged with this version)', 'name'),
      namespace: flag.text('the namespace in Kubernetes (default: default)', 'name'),
      hostName: HOST_NAME_FLAG,
      ...NODE_FLAGS,
    },
    examples: [
      'init --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
      'init --for systemd --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
      'init --for compose --out dev',
      'init --for kubernetes --namespace shop --image registry.example.org/raftkv-tui:0.5.0 --out kv',
    ],
    effect: 'reads',
  }),
  program('sync', {
    cluster: 'folder',
    params: [param('[node]', 'the node to trust if two clusters answer: n2, or n2=host2:7000')],
    group: 'clusters',
    summary: "Update a folder created by init from the running cluster, and copy its token files to each node's folder.",
    examples: ['sync --cluster ./prod', 'sync n2 --cluster ./prod'],
    effect: 'changes',
  }),
  program('renew', {
    cluster: 'folder',
    group: 'clusters',
    summary: "Renew all certificates in a folder created by init, including the authority's. The nodes need not be running.",
    flags: { hostName: HOST_NAME_FLAG },
    examples: ['renew --cluster ./prod', 'renew --host-name kv.example.org --cluster ./prod'],
    effect: 'changes',
  }),
  program('env', {
    cluster: 'folder',
    group: 'clusters',
    summary: 'Print the environment variables that connect etcdctl to a cluster started with --etcd-api.',
    examples: ['env', 'env --cluster ./prod', 'env --json'],
    effect: 'reads',
  }),
  program('certificate', {
    cluster: 'folder',
    params: [param('<name>', 'the program that will use it')],
    group: 'clusters',
    summary: "Issue a client certificate for logging in to etcd's API.",
    flags: {
      out: flag.file('the folder for its files; nothing is overwritten (default: the name)', 'dir'),
      admin: flag.switch('also allow the client to transfer leadership'),
    },
    examples: ['certificate kube-apiserver', 'certificate patroni --cluster ./prod --out tls'],
    effect: 'reads',
  }),
  program('attach', {
    cluster: 'any',
    params: [
      param('[targets...]', 'the name of a local cluster, or node URLs: ws:// for this store, https:// or host:port for etcd'),
    ],
    group: 'clusters',
    summary: 'Open the console on a running cluster, read-only at first. The nodes keep running when it closes.',
    flags: {
      write: flag.switch('allow changes from the start (the W key in the console)'),
      diagnose: flag.switch('check each step of the connection instead of opening the console'),
      ...CONSOLE_FLAGS,
    },
    examples: [
      'attach',
      'attach demo',
      'attach ws://127.0.0.1:7001 --token-file client.token',
      'attach wss://host1:7000 --token-file client.token --ca ca.crt --diagnose',
      'attach host1:2379 --cacert ca.crt --cert client.crt --key client.key',
      'attach host1:2379 --user root --password-file root.txt',
      'attach --engine etcd',
    ],
    effect: 'reads',
  }),
  program('replay', {
    params: [param('<file>', 'a recording, as Ctrl-S in the console saves it')],
    group: 'clusters',
    summary: 'Open the console on a recording: step through its events, and ask why they happened.',
    flags: {
      ...SCREEN_FLAGS,
      plain: CONSOLE_FLAGS.plain,
    },
    examples: ['replay raftkv-default-2026-01-02T12-04-31.ndjson', 'replay split-vote.ndjson --json'],
    effect: 'reads',
  }),
  program('node', {
    group: 'clusters',
    summary: 'Run one node in the foreground, for example on a machine of its own.',
    flags: {
      config: flag.file('the configuration file (JSON)'),
      newCluster: flag.switch('use on the first start of a new cluster, when all data folders are empty'),
      acceptDataLoss: flag.switch('continue with the undamaged part of a log that no other node can repair'),
    },
    examples: ['node --config n1/node.json', 'node --config n1/node.json --new-cluster'],
    nodePath: ({ flags }) => flags.config,
    effect: ({ flags }) => (flags.acceptDataLoss ? 'irreversible' : 'reads'),
  }),
  program('guard', {
    group: 'clusters',
    summary: 'Wait for another program to end, then heal its faults.',
    flags: {
      dir: flag.file('the folder of the cluster', 'dir'),
      owner: flag.text('the owner of the faults to heal', 'id'),
      stopNodes: flag.switch('stop the nodes as well'),
      at: flag.integer('end one fault at this time'),
      fault: flag.integer('the fault to end'),
    },
    examples: ['guard --dir DIR --owner ID'],
    isHidden: true,
    effect: 'reads',
  }),
  program('ls', {
    cluster: 'local',
    group: 'clusters',
    summary: 'List the clusters of this machine.',
    examples: ['ls', 'ls --json'],
    effect: 'reads',
  }),
  program('stop', {
    cluster: 'local',
    group: 'clusters',
    summary: 'Stop all nodes of a cluster. The data stays on disk.',
    examples: ['stop', 'stop --cluster demo'],
    effect: 'changes',
  }),
  program('rm', {
    cluster: 'local',
    group: 'clusters',
    summary: 'Delete a stopped cluster with all its data. Asks first, unless --yes is given.',
    examples: ['rm --cluster demo', 'rm --cluster demo --yes'],
    effect: 'irreversible',
  }),
  program('separate', {
    cluster: 'local',
    group: 'clusters',
    summary: 'Make a copied cluster independent: a new id, new ports and new tokens, with the same data.',
    examples: ['separate --home /backup/raftkv-tui', 'separate --cluster copy'],
    effect: 'changes',
  }),
  program('sh', {
    cluster: 'any',
    group: 'data',
    summary: 'Open the shell, with history, completion and help. Also runs lines from a pipe, or one line with -c.',
    flags: { command: { ...flag.list('run this line and exit; may be repeated', 'line'), short: 'c' } },
    examples: ['sh', 'sh -c \'put greeting "hello, world"\'', 'sh < lines.txt'],
    effect: 'reads',
  }),
  program('import', {
    cluster: 'any',
    params: [
      param(
        '<file>',
        'NDJSON {"key","value"}, JSON, TSV, CSV, .env, .properties, a backup, or a dump of etcdctl or consul; - reads standard input',
      ),
    ],
    group: 'data',
    summary: 'Import keys from a file. An interrupted import continues where it stopped.',
    flags: {
      format: flag.choice("the format (default: detected from the file's name and content)", IMPORT_FORMATS),
      dryRun: flag.switch('write nothing; show the format, the first records and what would change'),
      prefix: flag.key('add this prefix to every key'),
      encoding: flag.text('such as gbk or windows-1252 (default: UTF-8 or UTF-16)', 'name'),
      headerRows: flag.integer('rows of titles and headers above the data in CSV or TSV, empty ones not counted'),
      keyColumn: flag.text('the column with the keys (CSV: default key; TSV: the first row is a header)', 'name'),
      valueColumn: flag.text('the column with the values (CSV: default value)', 'name'),
      separator: flag.text('the separator of CSV cells, or tab (default: detected in the first rows)', 'character'),
      raw: flag.switch('keep backslashes in TSV, and quotes and comments in values of .env'),
      inFlight: flag.integer('records that are written at the same time', 1, 256).default(256),
      transactions: flag.switch('import faster, in transactions of up to 128 records that share a revision'),
      skipBad: flag.switch('report bad records and continue'),
      restart: flag.switch('start from the beginning instead of continuing'),
      deadline: flag.duration('time limit for one write, elections included').default('60s'),
    },
    examples: [
      'import cities.ndjson',
      'import .env --prefix app/ --dry-run',
      'import report.csv --encoding gbk --header-rows 2',
      'import data.tsv --in-flight 8',
      'import people.csv --key-column id --value-column name',
      'import <(zcat dump.ndjson.gz)',
      'import store.backup --endpoints host1:2379',
    ],
    effect: ({ flags }) => (flags.dryRun ? 'reads' : 'changes'),
  }),
  program('export', {
    cluster: 'any',
    params: [param('<file>', 'the new file; - writes to standard output')],
    group: 'data',
    summary: 'Export all keys to a file, in byte order, as they are at one revision.',
    flags: {
      format: flag.choice(
        "the format (default: detected from the file's name); spreadsheet is CSV whose cells stay text",
        EXPORT_FORMATS,
      ),
      prefix: flag.key('only keys that begin with this'),
      anyRevision: flag.switch('read each page at its newest revision instead of all at one revision'),
    },
    examples: ['export backup.ndjson', 'export keys.csv --format spreadsheet', 'export - --format tsv --prefix city:'],
    effect: 'reads',
  }),
  program('backup', {
    cluster: 'any',
    params: [param('<file>', 'the new file; - is standard output, with --verify standard input')],
    group: 'backup and recovery',
    summary: 'Save all keys with their versions at one revision, while writes continue.',
    flags: {
      verify: flag.switch('check every byte of a backup; needs no cluster'),
      rev: revisionFlag('back up an older revision that is still in the history; 0 is the newest'),
      from: flag.text("save this node's own data, without a quorum; the backup is marked as possibly stale", 'node'),
    },
    examples: [
      'backup monday.backup',
      'backup rescue.backup --from n2',
      'backup --verify monday.backup',
      'backup - | gzip > monday.backup.gz',
    ],
    effect: 'reads',
  }),
  program('snapshot', {
    cluster: 'any',
    params: [{ ...param('<action>', 'save'), choices: ['save'] }, param('<file>', 'the file to write; - is standard output')],
    group: 'backup and recovery',
    summary: 'Save and verify a snapshot with leases, users and history (etcd only). Restore it with etcdutl.',
    examples: ['snapshot save etcd.db --endpoints host1:2379'],
    effect: 'reads',
  }),
  program('restore', {
    cluster: 'local',
    params: [
      param('<file>', 'a backup, or a snapshot from the data folder of a node; - reads standard input'),
      param('[count]', 'how many nodes on this machine, 1 to 9 (default 5)'),
    ],
    group: 'backup and recovery',
    summary: 'Create a cluster from a backup, on this machine or as one folder per machine.',
    flags: {
      node: flag.list('the name and address of a node, as for init; repeat it for each machine', 'name=host:port'),
      out: flag.file('with --node: the folder to create; nothing is overwritten', 'dir'),
      for: flag.choice('with --node: also write the files that run the nodes as services', ['systemd']),
      hostName: HOST_NAME_FLAG,
      ...NODE_FLAGS,
      quota: flag.size('memory for the data, like 512MiB (default: the quota in the backup)'),
    },
    examples: [
      'restore monday.backup 3 --cluster monday',
      'restore monday.backup --yes',
      'restore monday.backup --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
    ],
    effect: ({ flags }) => (flags.node.length > 0 ? 'reads' : 'irreversible'),
  }),
  program('recover', {
    cluster: 'local',
    params: [param('[node]', 'the folder of a single node, which becomes a cluster of its own (default: all of --cluster)')],
    group: 'backup and recovery',
    summary: 'Continue with the remaining disks after a majority of them is lost. Asks first, and keeps the old data.',
    examples: ['recover --cluster demo', 'recover /etc/raftkv', 'recover --cluster demo --yes'],
    nodePath: ({ values }) => values.get('node') ?? null,
    effect: 'irreversible',
  }),
  program('inspect', {
    params: [param('<folder>', 'the folder of a node, or its data folder')],
    group: 'backup and recovery',
    summary: 'Show the log, snapshots, term, vote and members of a stopped node, and any damage. Changes nothing.',
    flags: { entries: flag.integer('how many of the newest entries to print', 0, 1e6).default(5) },
    examples: ['inspect ~/.local/share/raftkv-tui/default/n1', 'inspect /var/lib/raftkv/data --json --entries 100'],
    effect: 'reads',
  }),
  program('bench', {
    cluster: 'any',
    group: 'data',
    summary: 'Measure throughput, latency and the load on each node.',
    flags: {
      mix: flag
        .choice(
          'get is linearizable; lease differs from get only with --lease-reads; range reads 100 keys; mixed is half put and half get',
          BENCH_MIXES,
        )
        .default('put'),
      clients: flag.integer('concurrent operations', 1, 4_096).default(16),
      connections: flag.integer('connections for these operations', 1, 64).default(1),
      readFrom: flag.choice('linearizable reads from the leader, or from all nodes in turn', ['leader', 'any']).default('leader'),
      rate: flag.integer('operations per second; latency then counts from the scheduled time (default: no limit)', 1, 1e6),
      seconds: flag.integer('duration of the measurement', 1, 3_600).default(10),
      warmUp: flag.integer('seconds of warm-up before it', 0, 600).default(1),
      valueSize: flag.integer('bytes in each value', 0, LIMITS.valueBytes).default(100),
      keys: flag.integer('number of keys under bench:, which it overwrites and leaves behind', 1, 1e7).default(10_000),
      out: flag.file('save the measurement as JSON'),
      compare: flag.file('compare with a saved measurement, which must have the same load'),
    },
    examples: [
      'bench',
      'bench --clients 64 --seconds 30',
      'bench --mix mixed --rate 2000 --json',
      'bench --mix get --clients 64 --read-from any',
      'bench --mix get --clients 64 --out before.json',
      'bench --mix get --clients 64 --compare before.json',
    ],
    effect: 'changes',
  }),
  program('learn', {
    params: [param('[lesson]', 'the name or number of a lesson or an exercise; ls lists them (default: a list to choose from)')],
    group: 'lessons',
    summary: 'Take a guided lesson on real nodes: predict a result, watch it happen, compare.',
    flags: {
      lang: flag.choice('the language (default: the preference lang, else $LC_ALL or $LANG)', LESSON_LANGUAGES),
      restart: flag.switch('start from the beginning instead of continuing'),
      plain: flag.switch('as text instead of in the console; each answer is one line'),
      answers: flag.text('with --plain or --json: your predictions, separated by commas', 'list'),
      ...SCREEN_FLAGS,
    },
    examples: ['learn', 'learn split-vote', 'learn cap --lang zh', 'learn ls --json', 'learn skip-list --plain --answers b,a'],
    effect: 'irreversible',
  }),
  program('simulate', {
    group: 'proofs',
    summary: 'Run clusters in virtual time under random faults, and check every invariant.',
    flags: {
      seed: flag.integer('the first seed (default: a random one)', 0, 2 ** 32 - 1),
      seeds: flag.integer('number of seeds; stops at the first violation', 1, 1e7).default(1),
      jobs: flag.integer('seeds that run at the same time (default: one per core)', 1, 64),
      nodes: flag.integer('number of nodes, 1 to 9 (default: chosen by the seed)', 1, LIMITS.maxNodes),
      seconds: flag.integer('virtual time with faults (default 12)', 1, 3_600),
      changeMembers: flag.switch('add, remove and move nodes in every seed (default: in a third of them)'),
      distant: flag.switch('put the nodes in distant regions in every seed (default: in 15 % of them)'),
      transactions: flag.switch('use transactions and leases in every seed (default: in a third of them)'),
      etcdApi: flag.switch("send most transactions and leases as commands of etcd's API, in every seed"),
      givenUp: flag.integer('histories that may stay undecided before the run fails', 0, 1e6).default(0),
      trace: flag.file('write all events of the last seed to a file, one JSON line each'),
    },
    examples: ['simulate', 'simulate --seed 7 --trace seed-7.ndjson', 'simulate --seeds 1000 --json'],
    effect: 'reads',
  }),
  program('explore', {
    group: 'proofs',
    summary: 'Run your program on new clusters, and lose the reply to each of its writes in turn.',
    params: [param('<command...>', 'the program and its arguments, after --; it finds the cluster in ETCDCTL_ENDPOINTS')],
    flags: {
      check: flag.text("shell code that judges the keys after each run (default: the program's exit code decides)", 'line'),
      setup: flag.text('shell code that prepares the keys before each run, without faults', 'line'),
      prefix: flag.key('try only the writes to keys with this prefix'),
      only: flag.integer('run once, and lose the reply to this write', 1, MAX_WRITE_NUMBER - 1),
      maxRuns: flag.integer('stop after this many runs', 2, MAX_WRITE_NUMBER).default(100),
      timeout: flag.duration('a run fails if the program takes longer (default 60s)'),
      nodes: flag.integer('nodes of each cluster', 1, LIMITS.maxNodes).default(1),
    },
    examples: [
      'explore -- python3 test_counter.py',
      "explore --check 'python3 check.py' -- python3 count.py",
      'explore --only 3 --json -- go test -count 1 ./store',
    ],
    effect: 'reads',
  }),
  program('debug', {
    params: [
      param(
        '[what]',
        'how many nodes, 1 to 9 (default 5), an exercise (try-split-vote, try-log-repair, try-figure-8), or a scenario: a file or a built-in name',
      ),
    ],
    group: 'lessons',
    summary: 'Open the console on a virtual cluster: step through its messages, drop or hold them, and step back.',
    flags: SCREEN_FLAGS,
    examples: ['debug', 'debug 3', 'debug try-figure-8', 'debug figure-8', 'debug ./saved.txt'],
    effect: 'reads',
  }),
  program('scenario', {
    params: [param('<file...>', 'scenario files, or names of built-in scenarios; ls lists these')],
    group: 'proofs',
    summary: 'Play scenarios in virtual time or on real nodes, and check each expected result (exit 5 when one differs).',
    flags: {
      live: flag.switch('on real processes: a fresh cluster, or the one that --cluster names'),
      nodes: flag.integer('number of nodes, instead of the number in the scenario', 1, LIMITS.maxNodes),
      speed: flag.custom(
        { kind: 'number', summary: 'speed of the reading pauses; 2 is twice as fast (default with --live in a terminal: 1)' },
        parseSpeed,
      ),
      plain: flag.switch('with --live: print the scenario instead of opening the console'),
      step: flag.switch('wait for Enter after each text and each paragraph'),
      update: flag.switch('write the printed output into the files'),
    },
    examples: ['scenario ls', 'scenario figure-8', 'scenario figure-8 --live --step', 'scenario scenarios/*.txt --json'],
    effect: ({ flags }) => (flags.live ? 'irreversible' : 'reads'),
  }),
  program('torture', {
    group: 'proofs',
    summary: 'Run load and faults against a fresh cluster of real processes, and check every invariant.',
    flags: {
      seconds: flag.integer('duration', 1, 86_400).default(60),
      seed: flag.integer('determines the faults and their order (default: random)', 0, 2 ** 32 - 1),
      nodes: flag.integer('how many nodes, 1 to 9', 1, LIMITS.maxNodes).default(5),
      faults: flag.text(
        'only these: process, network, disk, power, clock, clients, people, members, kill, kill-leader, rot, …',
        'kinds',
      ),
      clients: flag.integer('concurrent clients', 1, 256).default(32),
      rate: flag.integer('operations per second of all clients together (default 400)', 1, 100_000),
      least: flag.integer('acknowledged operations per second required before and after each fault', 0, 100_000).default(200),
      etcdApi: flag.switch("send the load through etcd's API"),
      engine: flag.choice('test members of etcd, which must be installed, instead of nodes of this store', ['etcd']),
      console: flag.switch('show the run in the console, in the view Checks; q ends the run'),
      operator: flag.switch(
        "test the manual's procedures on three machines instead; --seconds, --nodes, --clients and --least do not apply",
      ),
      steps: flag.integer('with --operator: how many procedures (default 3, or all of --procedures)', 1, 100),
      procedures: flag.text('with --operator, only these: replace, move, restore, recover, …', 'names'),
      keep: flag.switch('keep the data and the logs of the nodes (always kept after a failure)'),
      out: flag.file('the folder for report, history and events (default: a new temporary folder)', 'dir'),
    },
    examples: [
      'torture',
      'torture --console',
      'torture --seconds 600 --seed 7',
      'torture --faults kill,network --nodes 3',
      'torture --engine etcd',
      'torture --operator --seed 1 --steps 9',
      'torture --json --out torture-report',
    ],
    effect: 'reads',
  }),
  program('check', {
    params: [param('<file>', 'a history in the format of docs/reference/history-format.md; - reads standard input')],
    group: 'proofs',
    summary: 'Check whether a recorded history is linearizable: yes (exit 0), no (exit 5, with a drawing), undecided (exit 1).',
    flags: {
      budget: flag.integer('stop after this number of states (default 5000000)', 1, 1e12),
      html: flag.file('also write the drawing to an HTML page'),
      ascii: flag.switch('draw with ASCII characters only'),
    },
    examples: ['check history.ndjson', 'check history.ndjson --html culprit.html', 'check - --json < history.ndjson'],
    effect: 'reads',
  }),
  program('config', {
    params: [
      param('[action]', 'get, set, unset, path or keys (default: show all)'),
      param('[name]', 'the setting'),
      param('[value]', 'its value'),
    ],
    group: 'this program',
    summary: 'Show or change preferences.',
    examples: [
      'config',
      'config theme mono',
      'config set cluster demo',
      'config read-only prod',
      'config unset theme',
      'config keys.undo z,Ctrl-X',
      'config keys',
    ],
    effect: 'reads',
  }),
  program('completion', {
    params: [{ ...param('<shell>', 'bash, zsh or fish'), choices: COMPLETION_SHELLS }],
    group: 'this program',
    summary: 'Print a script that completes commands, flags, clusters, nodes and lessons in your shell.',
    examples: [
      'completion bash >> ~/.bashrc',
      'completion zsh >> ~/.zshrc',
      'completion fish > ~/.config/fish/completions/raftkv-tui.fish',
    ],
    effect: 'reads',
  }),
  program('complete-line', {
    params: [param('<line>', 'the command line up to the cursor')],
    group: 'this program',
    summary: 'Print the words that complete a command line. The scripts of `completion` call it.',
    examples: ["complete-line -- 'raftkv-tui fault k'"],
    isHidden: true,
    effect: 'reads',
  }),
  program('reset', {
    group: 'this program',
    summary: 'Restore the terminal after a crash of the console.',
    examples: ['reset'],
    effect: 'reads',
  }),
] as const;

type ProgramCommand = (typeof PROGRAM_COMMANDS)[number];
export type ProgramFlags = { readonly [Command in ProgramCommand as Command['name']]: FlagValues<Command['flags']> };

type Typed<Name, F> = Omit<CommandSpec, 'name' | 'flags'> & { readonly name: Name; readonly flags: F };

function program<Name extends string, F extends Flags = Record<never, never>>(
  name: Name,
  definition: Omit<CommandDefinition<NoInfer<F>>, 'name' | 'flags'> & { readonly flags?: F },
): NoInfer<Typed<Name, F>> {
  return defineCommand<F>({ name, surfaces: ['argv'], cluster: 'none', ...definition }) as Typed<Name, F>;
}

/** `usage` is `<required>`, `[optional]` or `[several...]`. A parameter called `file` or `folder` is completed as a path. */
function param(usage: string, summary: string): CommandParamSpec {
  const name = usage.replace(/\W/g, '');
  const kind = name === 'file' || name === 'folder' ? 'file' : 'text';
  return { name, kind, summary, required: usage.startsWith('<'), rest: usage.includes('...') };
}

function parseSpeed(text: string): number {
  const speed = Number(text);
  if (speed >= 0.1 && speed <= 100) return speed;
  throw new UsageError(`--speed cannot be "${text}"`, { next: 'write a number from 0.1 to 100; 2 is twice as fast' });
}
