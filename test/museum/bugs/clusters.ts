import type { Bug } from '../bug.ts';

/** The folder of a cluster and the processes that serve it. */
export const CLUSTER_BUGS: readonly Bug[] = [
  {
    name: 'unsynced-control-file',
    title:
      'The tokens and the file of a cluster are not synced, and a power failure leaves them empty',
    source: 'a power failure 3 s after a start, on ext4, XFS and btrfs',
    edits: [
      {
        file: 'hosting/system/private-files.ts',
        find: 'await file.writeFile(text);\n    await file.sync();',
        replace: 'await file.writeFile(text);',
      },
    ],
    caught: {
      by: 'test',
      file: 'hosting/local/faults/power-failure.test.ts',
      name: 'a new cluster survives a power failure',
    },
  },
  {
    name: 'process-by-pid-file',
    title:
      'A process is taken for the node of a folder because a file in it says so, though the file was copied',
    source: 'cp -a of a running cluster, whose copy then stopped the nodes of the original',
    edits: [
      {
        file: 'hosting/local/processes/processes.ts',
        find: 'isProcessWorkingDirectory(record, folder) !== false',
        replace: 'recorded.pid > 0',
      },
    ],
    caught: {
      by: 'test',
      file: 'hosting/local/processes/processes.test.ts',
      name: 'the process of a node',
    },
  },
];
