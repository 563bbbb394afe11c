/** Describes the command-line commands for backup, restore, inspection and recovery. */
import type { CliOnlyCommandSpec } from './argv-command.ts';

const RECOVERY = 'backup and recovery';

export const BACKUP_AND_RECOVERY_CLI_COMMANDS: readonly CliOnlyCommandSpec[] = [
  {
    name: 'backup',
    cluster: 'any',
    words: [['<file>', 'the new file; - is standard output, with --verify standard input']],
    group: RECOVERY,
    summary: 'Save all keys with their versions at one revision, while writes continue.',
    options: [
      { flags: '--verify', summary: 'check a backup to the last byte, without a cluster' },
      { flags: '--rev <revision>', summary: 'the keys at an older revision that the nodes still keep' },
    ],
    examples: ['backup monday.backup', 'backup --verify monday.backup', 'backup - | gzip > monday.backup.gz'],
  },
  {
    name: 'restore',
    cluster: 'here',
    words: [
      ['<file>', 'a backup, or a snapshot from the data folder of a node; - reads standard input'],
      ['[count]', 'how many nodes on this machine, 1 to 9 (default 5)'],
    ],
    group: RECOVERY,
    summary: 'Make a new cluster from a backup, on this machine or as a folder for each of several.',
    options: [
      {
        flags: '--node <name=host:port>',
        summary: 'a node on another machine, as init takes it; one for each machine',
        repeats: true,
      },
      { flags: '--out <dir>', summary: 'with --node: the folder to make; nothing is overwritten' },
    ],
    examples: [
      'restore monday.backup 3 --cluster monday',
      'restore monday.backup --yes',
      'restore monday.backup --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
    ],
  },
  {
    name: 'recover',
    cluster: 'here',
    words: [['[node]', 'the folder of a single node, which becomes a cluster of its own (default: all of --cluster)']],
    group: RECOVERY,
    summary: 'Continue with the remaining disks after a majority of them is lost. Asks first, and keeps the old data.',
    options: [],
    examples: ['recover --cluster demo', 'recover /var/lib/raftkv/n2', 'recover --cluster demo --yes'],
  },
  {
    name: 'inspect',
    words: [['<folder>', 'the folder of a node, or its data folder']],
    group: RECOVERY,
    summary: 'Show the log, snapshots, term, vote and members of a stopped node, and any damage. Changes nothing.',
    options: [{ flags: '--entries <count>', summary: 'how many of the newest entries to print (default 5)' }],
    examples: ['inspect ~/.local/share/raftkv-tui/default/n1', 'inspect /var/lib/raftkv/data --json --entries 100'],
  },
];
