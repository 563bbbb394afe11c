/** Commands that save a store, examine its files and bring it back. */

import { revisionFlag } from '../common-args.ts';
import { flag } from '../flag.ts';
import { HOST_NAME_FLAG, NODE_FLAGS } from '../node-flags.ts';
import { param, program } from './define.ts';

const DESTROYED_FLAG = flag.list(
  'with --live: members that do not answer, and whose disks will never run again',
  'nodes',
);

export const RECOVERY_PROGRAMS = [
  program('backup', {
    cluster: 'any',
    params: [
      param(
        '<file>',
        'the file to create or replace, compressed if its name ends in .gz; - is standard output, with --verify standard input',
      ),
    ],
    group: 'backup and recovery',
    summary: 'Save all keys with their versions at one revision, while writes continue.',
    flags: {
      verify: flag.switch('check every byte of a backup, which may be gzipped; needs no cluster'),
      rev: revisionFlag('back up an older revision that is still in the history; 0 is the newest'),
      from: flag.text(
        "save this node's own data, without a quorum; the backup is marked as possibly stale",
        'node',
      ),
    },
    overrides: { verify: ['rev'] },
    examples: [
      'backup monday.backup',
      'backup rescue.backup --from n2',
      'backup --verify monday.backup',
      'backup monday.backup.gz',
    ],
    effect: 'reads',
  }),
  program('snapshot', {
    cluster: 'any',
    params: [
      { ...param('<action>', 'save'), choices: ['save'] },
      param('<file>', 'the file to create or replace; - is standard output'),
    ],
    group: 'backup and recovery',
    summary:
      'Save and verify a snapshot with leases, users and history (etcd only). Restore it with etcdutl.',
    examples: ['snapshot save etcd.db --endpoints host1:2379'],
    effect: 'reads',
  }),
  program('restore', {
    cluster: 'local',
    remoteFlag: 'live',
    params: [
      param(
        '<file>',
        'a backup, which may be gzipped, the data folder of a stopped node, or a snapshot from it; - reads standard input',
      ),
      param(
        '[count]',
        'how many nodes on this machine, 1 to 9 (default: 5, or as many as --replace finds)',
      ),
    ],
    group: 'backup and recovery',
    summary:
      'Create a cluster from a backup, on this machine, as one folder per machine, or in a running deployment.',
    flags: {
      live: flag.switch(
        'load the backup over the network into running nodes; needs the admin token',
      ),
      replace: flag.switch(
        'replace a stopped local cluster, or with --live a store that has keys; keeps the old data, while --yes alone deletes a local cluster',
      ),
      again: flag.switch(
        'with --live and --replace: load a backup that was restored before, and discard the later changes',
      ),
      destroyed: DESTROYED_FLAG,
      node: flag.list(
        'the name and address of a node, as for init; repeat it for each machine',
        'name=host:port',
      ),
      out: flag.file('with --node: the folder to create; nothing is overwritten', 'dir'),
      for: flag.choice('with --node: also write the files that run the nodes as services', [
        'systemd',
      ]),
      hostName: HOST_NAME_FLAG,
      ...NODE_FLAGS,
      quota: flag.size('memory for the data, like 512MiB (default: the quota in the backup)'),
    },
    examples: [
      'restore monday.backup 3 --cluster monday',
      'restore monday.backup --replace',
      'restore monday.backup --live --cluster ./prod',
      'restore monday.backup --live --replace --cluster ./prod',
      'restore monday.backup --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
    ],
    effect: ({ flags }) => (flags.node.length > 0 ? 'reads' : 'irreversible'),
  }),
  program('recover', {
    cluster: 'local',
    remoteFlag: 'live',
    params: [
      param(
        '[node]',
        "the folder of a single node, which becomes a cluster of its own (default: all of --cluster); with --live, a folder with copies of the members' data folders, each named after its node",
      ),
    ],
    group: 'backup and recovery',
    summary:
      'Continue with the best remaining data after a majority of the disks is lost or damaged. Asks first, and keeps the old data.',
    flags: {
      empty: flag.switch(
        'with --live: begin again without keys, if every member answers and has none',
      ),
      live: flag.switch('recover running nodes over the network; needs the admin token'),
      destroyed: DESTROYED_FLAG,
    },
    examples: [
      'recover --cluster demo',
      'recover /etc/raftkv',
      'recover --live --cluster ./prod',
      'recover disks --live --cluster ./prod',
    ],
    nodePath: ({ flags, values }) => (flags.live ? null : (values.get('node') ?? null)),
    effect: 'irreversible',
  }),
  program('inspect', {
    params: [param('<folder>', 'the folder of a node, or its data folder')],
    group: 'backup and recovery',
    summary:
      'Show the format, log, snapshots, term, vote and members of a stopped node, and any damage. Changes nothing.',
    flags: { entries: flag.integer('how many of the newest entries to print', 0, 1e6).default(5) },
    examples: [
      'inspect ~/.local/share/raftkv-tui/default/n1',
      'inspect /var/lib/raftkv/data --json --entries 100',
    ],
    effect: 'reads',
  }),
] as const;
