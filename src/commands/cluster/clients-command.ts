/** The `clients` command: who calls each node, on both ports. */
import { escapeForTerminal } from '../../base/safe.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClientList, ListedClient } from '../../cluster/driver.ts';
import { alignNames } from '../align-names.ts';
import { defineCommand } from '../command.ts';

export const NO_CLIENT_LIST =
  "Only this store's own running nodes list their clients: etcd, virtual clusters and recordings do not.";
export const NO_CLIENTS =
  'No application is connected. The console and the commands are not listed.';

export const formatClientName = ({ name }: ListedClient): string =>
  name === null ? '(others)' : escapeForTerminal(name);

export const formatCallRate = ({ callsPerSecond: rate }: ListedClient): string =>
  rate < 10 ? String(rate) : formatWithCommas(Math.round(rate));

export const describeUnlisted = ({ unlisted }: ClientList): readonly string[] =>
  unlisted.map(({ node, reason }) => `The clients of ${node} are not listed: ${reason}.`);

/**
 * A node knows the client of a lease only from the calls since its start, so the rows need not add
 * up to the total.
 */
export function describeLeases({ clients, leases = 0 }: ClientList): readonly string[] {
  if (leases === 0) return [];
  const total = `The cluster has ${formatWithCommas(leases)} ${leases === 1 ? 'lease' : 'leases'}.`;
  const missing = leases - clients.reduce((sum, client) => sum + client.leases, 0);
  if (missing === 0) return [total];
  if (missing < 0) return [`${total} A lease counts at each node that has served it.`];
  const count = `${formatWithCommas(missing)} ${missing === 1 ? 'belongs' : 'belong'}`;
  return [
    `${total} The command lease lists all.`,
    `At least ${count} to a console's traffic or to another unlisted client.`,
  ];
}

export const CLIENTS_COMMAND = defineCommand({
  name: 'clients',
  group: 'clusters',
  summary: 'List the clients of each node, with their calls, watches and leases.',
  examples: ['clients'],
  effect: 'reads',
  run: async ({ driver, surface = 'shell' }) => {
    if (driver.clients === undefined) {
      throw new UsageError(NO_CLIENT_LIST, { next: 'try it after raftkv-tui start' });
    }

    // The number of leases comes from the status, which in a script may be old.
    if (surface === 'shell') await driver.refresh(1_000);
    const list = await driver.clients();
    const columns = [
      'CLIENT',
      'NODE',
      'PORT',
      'CONNECTIONS',
      'CALLS/S',
      'CALLS',
      'ERRORS',
      'WATCHES',
      'LEASES',
    ];

    const rows = list.clients.map((each) => [
      formatClientName(each),
      each.node,
      each.ports.join(','),
      formatWithCommas(each.connections),
      formatCallRate(each),
      ...[each.calls, each.errors, each.watches, each.leases].map(formatWithCommas),
    ]);

    const hasAnswer = list.unlisted.length < driver.status().nodes.length;
    const withoutRows = hasAnswer ? [NO_CLIENTS] : [];
    const listed =
      rows.length > 0 ? await alignNames([columns, ...rows], [3, 4, 5, 6, 7, 8]) : withoutRows;
    return {
      lines: [...listed, ...describeUnlisted(list), ...describeLeases(list)],
      json: list,
      exit: hasAnswer ? 0 : 4,
    };
  },
});
