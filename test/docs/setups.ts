/**
 * Commands that run between the examples of the operator's pages. Most cause the trouble that the
 * page then repairs.
 */
import type { Setup } from './examples.ts';

const loseDisks = (hosts: string): readonly string[] => [
  `for host in ${hosts}; do ssh $host 'sudo systemctl stop raftkv && sudo rm -r /var/lib/raftkv/data'; done`,
  `for host in ${hosts}; do ssh $host sudo systemctl start raftkv; done`,
];

const retireNodes = (hosts: string, prefix: string): readonly string[] => [
  `for host in ${hosts}; do ssh $host 'sudo systemctl disable --quiet --now raftkv && sudo mv /etc/raftkv /var/lib/raftkv/${prefix}-config'; done`,
  `for host in ${hosts}; do ssh $host sudo mv /var/lib/raftkv/data /var/lib/raftkv/${prefix}-data; done`,
];

const addToProd2 = (id: string, host: string, voters: number): readonly string[] => [
  `raftkv-tui member add ${id}=${host}:7000 --cluster ./prod2 && sh push.sh prod2 ${id}=${host}`,
  `raftkv-tui member ls --cluster ./prod2 | grep '^${voters} voters, quorum 2'`,
];

/** `prepare` runs on each host before the release changes. */
function switchAllTo(version: string, prepare: string): string {
  const steps = [
    prepare,
    `tar -xf raftkv-tui-${version}.tgz --strip-components=1 -C /usr/local/lib/node_modules/raftkv-tui`,
    'systemctl start raftkv',
  ];
  return `for i in 1 2 3; do ssh host$i 'sudo ${steps.join(' && sudo ')}' & done; wait`;
}

export const SETUPS: Readonly<Record<string, readonly Setup[]>> = {
  'docs/operate/deploy.md': [
    // The service must come back after a crash.
    {
      before: 'ssh host1 sudo journalctl',
      lines: ['ssh host2 sudo systemctl kill --signal=KILL raftkv'],
    },
  ],
  'docs/operate/security.md': [
    // A node loads the new token without a restart.
    {
      before: 'raftkv-tui token remove',
      lines: [`ssh host3 sudo journalctl -u raftkv -o cat -g reloaded -n 1 | grep '"tokens":4'`],
    },
  ],
  'docs/operate/monitoring.md': [
    { before: 'raftkv-tui doctor', lines: ['ssh host3 sudo systemctl stop raftkv'] },
  ],
  'docs/operate/upgrades.md': [
    // Go back to the previous release with a backup, and make n3 the leader.
    {
      before: 'raftkv-tui backup before.backup',
      lines: [
        'raftkv-tui can-stop n1 --wait 1m --cluster ./prod && scp raftkv-tui-0.15.0.tgz host1: && scp raftkv-tui-0.15.0.tgz host2: && scp raftkv-tui-0.15.0.tgz host3:',
        'raftkv-tui backup before.backup --cluster ./prod && for i in 1 2 3; do ssh host$i sudo systemctl stop raftkv; done',
        switchAllTo('0.15.0', 'rm -r /var/lib/raftkv/data'),
        'raftkv-tui restore before.backup --live --yes --cluster ./prod && rm before.backup',
        "raftkv-tui can-stop n1 --wait 1m --cluster ./prod && { raftkv-tui transfer n3 --cluster ./prod; raftkv-tui status --cluster ./prod | grep 'n3 leads  version 0.15.0'; }",
      ],
    },
    // The page ends with the previous release, and the next pages need the current one.
    {
      before: null,
      lines: [
        "raftkv-tui status --cluster ./prod | grep 'version 0.15.0' && rm before.backup",
        switchAllTo('0.16.0', 'systemctl stop raftkv'),
        'raftkv-tui can-stop n1 --wait 1m --cluster ./prod',
      ],
    },
  ],
  'docs/operate/members.md': [
    // The folder comes from a computer that has Node in another place.
    {
      before: 'sh push.sh prod n4=host4',
      lines: [
        "sed -i 's|^ExecStart=[^ ]*|ExecStart=/opt/homebrew/bin/node|' prod/n4/raftkv.service",
      ],
    },
    {
      before: 'raftkv-tui can-stop n2 --cluster',
      lines: [
        "raftkv-tui can-stop n3 --wait 1m --cluster ./prod && ssh host3 'sudo systemctl stop raftkv && sudo rm -r /etc/raftkv /var/lib/raftkv'",
      ],
    },
  ],
  'docs/operate/recovery.md': [
    {
      before: 'raftkv-tui doctor',
      lines: [
        'raftkv-tui can-stop n2 --wait 1m --cluster ./prod && ssh host1 sudo rm -r /var/lib/raftkv/data/wal',
      ],
    },
    // The halted node can still be saved.
    {
      before: "ssh host1 'sudo systemctl stop raftkv",
      lines: [
        "raftkv-tui backup rescue.backup --from n2 --cluster ./prod 2>&1 | grep 'saved 1 key'",
      ],
    },
    // The refilled node must have caught up, since it is the one that remains.
    {
      before: 'raftkv-tui recover --live',
      lines: ['raftkv-tui can-stop n4 --wait 1m --cluster ./prod', ...loseDisks('host3 host4')],
    },
    {
      before: 'raftkv-tui restore monday.backup --live --yes --cluster',
      lines: loseDisks('host1 host3 host4'),
    },
    // A machine that has another node refuses the folder.
    {
      before: 'sh push.sh prod2',
      lines: [
        "sh push.sh prod2 n1=host1 2>&1 | grep 'Nothing was changed: this machine has n2'",
        ...retireNodes('host1 host3 host4', 'old'),
      ],
    },
    {
      before: 'ssh host3 sudo systemctl stop raftkv',
      lines: [
        "raftkv-tui member ls --cluster ./prod2 | grep '^3 voters, quorum 2'",
        'raftkv-tui can-stop n1 --wait 1m --cluster ./prod2 && ssh host1 sudo systemctl stop raftkv && ssh host4 sudo systemctl stop raftkv',
      ],
    },
    // The recovered node has the data, and grows to a cluster of three as the page says.
    {
      before: null,
      lines: [
        'raftkv-tui get user:42 --cluster ./prod2 | grep -x ann',
        ...retireNodes('host1 host4', 'lost'),
        ...addToProd2('n4', 'host1', 2),
        ...addToProd2('n5', 'host4', 3),
      ],
    },
  ],
};
