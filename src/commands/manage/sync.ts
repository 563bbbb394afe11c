/**
 * `sync` and `renew` rewrite the operator's folder. They open no driver, since the folder may not
 * reach its cluster.
 */
import { resolve } from 'node:path';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { UsageError } from '../../base/usage-error.ts';
import { describeDelivery } from '../../hosting/deploy/deployment.ts';
import { planFolderUpdate } from '../../hosting/deploy/folder-update.ts';
import { type Contact, readLiveAccess } from '../../hosting/deploy/live-access.ts';
import { remoteNodeWebSocketUrl } from '../../hosting/deploy/machine-folders.ts';
import { readConnectionConfig } from '../../hosting/deploy/operator-folder.ts';
import { isPath } from '../../hosting/local/folder/home.ts';
import { parseHostNames, parseMachineAddresses } from '../../hosting/system/machine-address.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { StatusLine } from '../terminal/status-line.ts';
import { warnOfFolderSettings } from './setting-warnings.ts';

export async function runSync({
  io,
  globals,
  args,
  flags,
}: CliCommandInvocation<'sync'>): Promise<number> {
  const dir = folderOf(globals);
  if (flags.offline && args.length > 0) {
    throw new UsageError('--offline asks no node', { next: 'leave out the node' });
  }

  const { urls } = globals;
  if (flags.offline && urls.length > 0) {
    throw new UsageError('--offline asks no node', { next: 'leave out --url' });
  }
  if (urls.some((url) => !url.startsWith('wss://'))) {
    throw new UsageError("sync sends the folder's tokens only over TLS", {
      next: 'write --url wss://HOST:PORT',
    });
  }

  const contact = args[0] === undefined ? null : parseContact(args[0]);
  const progress = new StatusLine(io.err, globals.quiet || globals.json);
  const live = flags.offline
    ? { access: await readConnectionConfig(dir), runningClusterId: undefined, statuses: [] }
    : await readLiveAccess(dir, contact, urls, (text) => progress.show(text)).finally(() =>
        progress.end(),
      );

  const learners =
    live.statuses.find(({ role }) => role === 'leader')?.configuration.learners ?? [];
  const { access, notes, write } = await planFolderUpdate(dir, live.access, {
    copiesTokens: true,
    statuses: live.statuses,
    learners,
  });

  await write();
  warnOfFolderSettings(io, dir, access.settings, access.members.length, flags.offline);
  const { runningClusterId } = live;
  const { quotaBytes } = access.settings;
  const quota = quotaBytes === undefined ? 'no quota' : `quota ${formatByteSize(quotaBytes)}`;
  const lines = [
    `${dir} ${flags.offline ? 'was updated without asking the nodes' : 'is up to date'}: cluster ${runningClusterId ?? access.clusterId}, ${quota}`,
    ...access.members.map(({ id, url }) => `  ${id}  ${url}`),
    ...notes,
  ];

  await printLinesOrJson(io, globals, lines, {
    ...access,
    runningClusterId,
    dir: resolve(dir),
    notes,
  });

  return 0;
}

export async function runRenew({
  io,
  globals,
  flags,
}: CliCommandInvocation<'renew'>): Promise<number> {
  const dir = folderOf(globals);
  const options = { renews: true, addedNames: parseHostNames(flags.hostName) };
  const { access, deployment, notes, write } = await planFolderUpdate(
    dir,
    await readConnectionConfig(dir),
    options,
  );

  await write();
  const byHand = "copy ca.crt, node.crt and node.key from each node's folder to its machine";
  const lines = [
    `renewed the certificates of the authority and of ${access.members.map(({ id }) => id).join(', ')} in ${dir}`,
    ...notes,
    `Next, ${describeDelivery(deployment, dir) ?? byHand}.`,
    'If addresses or host names have changed, each node also needs its new node.json and a restart.',
    'Restart nodes that serve one at a time, each only after can-stop NODE succeeds.',
    'Give ca.crt to the clients before their copy expires.',
  ];

  await printLinesOrJson(io, globals, lines, { ...access, dir: resolve(dir) });
  return 0;
}

function folderOf({ cluster }: CliCommandInvocation['globals']): string {
  if (isPath(cluster)) return cluster;
  throw new UsageError('this command needs a folder created by init', {
    next: 'name it: --cluster ./prod',
  });
}

function parseContact(text: string): Contact {
  const [machine] = text.includes('=') ? parseMachineAddresses([text]) : [];
  return machine === undefined
    ? { id: text, url: null }
    : { id: machine.id, url: remoteNodeWebSocketUrl(machine) };
}
