/** Commands that create, open, stop and delete clusters. */

import { historyUnitsFor, LIMITS } from '../../base/limits.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { flag } from '../flag.ts';
import { HOST_NAME_FLAG, NODE_FLAGS } from '../node-flags.ts';
import { CONSOLE_FLAGS, param, program, SCREEN_FLAGS } from './define.ts';

const describeHistory = (changes: number): string =>
  `${formatWithCommas(changes)}, up to ${formatByteSize(historyUnitsFor(changes))}`;

export const CLUSTER_PROGRAMS = [
  program('start', {
    cluster: 'local',
    params: [param('[count]', 'how many nodes, 1 to 9 (default 5, or as many as the cluster has)')],
    group: 'clusters',
    summary: 'Create or resume a cluster on this machine, and open the console.',
    flags: {
      detach: flag.switch('do not open the console; print a summary and leave the nodes running'),
      engine: flag.choice(
        'run members of etcd, which must be installed, instead of nodes of this store',
        ['etcd'],
      ),
      traffic: flag.switch('start with background traffic (the t key in the console)'),
      basePort: flag.integer(
        'the first of consecutive ports (default: free ports, which the cluster then keeps)',
        1,
        65_535,
      ),
      ...NODE_FLAGS,
      snapshotEntries: flag.integer(
        'log entries between snapshots, for a new cluster (default 100,000)',
        1,
        1e9,
      ),
      history: flag.integer(
        `changes that a new cluster keeps for old revisions (default ${describeHistory(LIMITS.historyChanges)}; with --etcd-api ${describeHistory(LIMITS.etcdHistoryChanges)}); a larger number raises the size in proportion`,
        0,
        LIMITS.maxHistoryChanges,
      ),
      operationLog: flag.switch(
        'record disk operations in a new cluster (needed for fault power-loss)',
      ),
      ...CONSOLE_FLAGS,
    },
    overrides: { detach: Object.keys(CONSOLE_FLAGS) },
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
    summary:
      'Write a folder for each node of a new cluster, and the files for systemd, Compose or Kubernetes.',
    flags: {
      node: flag.list(
        'the name and address of a node; repeat it for each machine',
        'name=host:port',
      ),
      out: flag.file('the folder to create; nothing is overwritten', 'dir'),
      name: flag.text('the name of the cluster (default: that of the folder)', 'name'),
      for: flag.choice('also write the files that run the nodes on this platform', [
        'systemd',
        'compose',
        'kubernetes',
      ]),
      nodes: flag.integer(
        'the number of containers, instead of --node (default 3)',
        1,
        LIMITS.maxNodes,
      ),
      image: flag.text(
        'the image of the containers (default: raftkv-tui, tagged with this version)',
        'name',
      ),
      rootless: flag.switch('write the files of Compose for rootless Docker or Podman'),
      namespace: flag.text('the namespace in Kubernetes (default: default)', 'name'),
      manualRollout: flag.switch(
        'let Kubernetes update a pod only when you delete it (the update strategy OnDelete)',
      ),
      hostName: HOST_NAME_FLAG,
      ...NODE_FLAGS,
    },
    examples: [
      'init --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
      'init --for systemd --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
      'init --for compose --out dev',
      'init --for kubernetes --manual-rollout --namespace shop --image registry.example.org/raftkv-tui:0.16.0 --out kv',
    ],
    effect: 'reads',
  }),
  program('sync', {
    cluster: 'folder',
    acceptsUrl: true,
    params: [param('[node]', 'the node to trust if two clusters answer: n2, or n2=host2:7000')],
    group: 'clusters',
    summary:
      "Update a folder created by init from the running cluster, and copy its token files to each node's folder.",
    flags: {
      offline: flag.switch(
        'ask no node, and write only the tokens and settings, as before the first start',
      ),
    },
    examples: [
      'sync --cluster ./prod',
      'sync --offline --cluster ./prod',
      'sync n2 --cluster ./prod',
      'sync --cluster ./kv --url wss://localhost:7000',
    ],
    effect: 'changes',
  }),
  program('renew', {
    cluster: 'folder',
    group: 'clusters',
    summary:
      "Renew all certificates in a folder created by init, including the authority's. The nodes need not be running.",
    flags: { hostName: HOST_NAME_FLAG },
    examples: ['renew --cluster ./prod', 'renew --host-name kv.example.org --cluster ./prod'],
    effect: 'changes',
  }),
  program('env', {
    cluster: 'folder',
    group: 'clusters',
    summary:
      'Print the environment variables that connect etcdctl to a cluster started with --etcd-api or --engine etcd.',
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
  program('token', {
    cluster: 'folder',
    params: [
      {
        ...param('[action]', 'ls (default), add or remove'),
        kind: 'choice',
        choices: ['ls', 'add', 'remove'],
      },
      param('[name]', 'the application or person that uses the token'),
    ],
    group: 'clusters',
    summary:
      'List, add or remove tokens. A new token can access all keys, unless it gets --read, --read-all or --write.',
    flags: {
      read: flag.list('allow reading the keys with this prefix; may be repeated', 'prefix'),
      readAll: flag.switch('allow reading all keys'),
      write: flag.list(
        'allow reading and writing the keys with this prefix; may be repeated',
        'prefix',
      ),
      role: flag.choice('the role of the token (default for a new one: client)', [
        'client',
        'admin',
        'peer',
      ]),
      out: flag.file(
        'write the new token to this file instead of printing it; nothing is overwritten',
      ),
    },
    examples: [
      'token add billing --write billing/ --read config/',
      'token add dashboard --read-all --out dashboard.token',
      'token ls',
      'token remove billing',
    ],
    effect: ({ values }) => ((values.get('action') ?? 'ls') === 'ls' ? 'reads' : 'changes'),
  }),
  program('cluster', {
    targetsFrom: 2,
    params: [
      { ...param('<action>', 'add or forget'), kind: 'choice', choices: ['add', 'forget'] },
      param('<name>', 'your name for the cluster'),
      param('[targets...]', 'node URLs, or a folder created by init'),
    ],
    group: 'clusters',
    summary: 'Name a remote cluster, or forget its name. No secret is stored.',
    examples: [
      'cluster add live wss://host1:7000 --token-file client.token --ca ca.crt',
      'cluster add shop ./prod',
      'cluster add k8s --endpoints host1:2379 --cacert ca.crt --cert client.crt --key client.key',
      'cluster forget live',
    ],
    effect: 'reads',
  }),
  program('attach', {
    cluster: 'any',
    targetsFrom: 0,
    params: [
      param(
        '[targets...]',
        'the name of a cluster, or node URLs: ws:// for this store, https:// or host:port for etcd',
      ),
    ],
    group: 'clusters',
    summary:
      'Open the console on a running cluster, read-only at first. The nodes keep running when it closes.',
    flags: {
      write: flag.switch('allow changes from the start (the W key in the console)'),
      diagnose: flag.switch('check each step of the connection instead of opening the console'),
      ...CONSOLE_FLAGS,
    },
    overrides: { diagnose: ['write', ...Object.keys(CONSOLE_FLAGS)] },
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
    examples: [
      'replay raftkv-default-2026-01-02T12-04-31.ndjson',
      'replay split-vote.ndjson --json',
    ],
    effect: 'reads',
  }),
  program('node', {
    group: 'clusters',
    summary: 'Run one node in the foreground, for example on a machine of its own.',
    flags: {
      config: flag.file('the configuration file (JSON)'),
      check: flag.switch(
        'only check what a start needs; exit with 78 if it would fail, and 1 on other errors',
      ),
      newCluster: flag.switch(
        'use on the first start of a new cluster, when all data folders are empty',
      ),
      acceptDataLoss: flag.switch(
        'continue with the undamaged part of a log that no other node can repair',
      ),
    },
    examples: [
      'node --config n1/node.json',
      'node --config n1/node.json --new-cluster',
      'node --config n1/node.json --check',
    ],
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
    group: 'clusters',
    summary: 'List your clusters, and ask each how it is.',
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
    flags: {
      force: flag.switch('stop the cluster if it runs, do not ask, and succeed if there is none'),
    },
    examples: ['rm --cluster demo', 'rm --cluster demo --yes', 'rm --cluster ci --force'],
    effect: 'irreversible',
  }),
  program('separate', {
    cluster: 'local',
    group: 'clusters',
    summary:
      'Make a copied cluster independent: a new id, new ports and new tokens, with the same data.',
    examples: ['separate --home /backup/raftkv-tui', 'separate --cluster copy'],
    effect: 'changes',
  }),
] as const;
