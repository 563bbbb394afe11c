/**
 * `init`: creates the configuration of a cluster that spans several machines or containers, as one
 * folder for each node.
 */

import { basename, relative, resolve } from 'node:path';
import { LIMITS } from '../../base/limits.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Deployment } from '../../cluster/platform/platform.ts';
import { composeMachines, createProjectName } from '../../hosting/deploy/compose.ts';
import {
  applyCommands,
  copyCommand,
  describeInstallation,
} from '../../hosting/deploy/deployment.ts';
import { podAddresses, serviceNames } from '../../hosting/deploy/kubernetes.ts';
import {
  createMachineFolders,
  type MachineFolders,
  type MachineFoldersOptions,
} from '../../hosting/deploy/machine-folders.ts';
import {
  type MachineAddress,
  parseHostNames,
  parseMachineAddresses,
} from '../../hosting/system/machine-address.ts';
import { nodeSettings } from '../node-flags.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { warnOfFolderSettings } from './setting-warnings.ts';

const EXAMPLE =
  'raftkv-tui init --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod';
const DEFAULT_CONTAINERS = 3;

type InitFlags = CliCommandInvocation<'init'>['flags'];
type Placement = Pick<MachineFoldersOptions, 'machines' | 'hostNames'> & {
  readonly deployment: Deployment | null;
};

export async function runInitCommand({
  io,
  globals,
  flags,
}: CliCommandInvocation<'init'>): Promise<number> {
  const { image, out } = flags;
  refuseMisplacedFlags(flags);
  if (out === null) throw new UsageError('init needs --out DIR', { next: EXAMPLE });

  const clusterName = flags.name ?? basename(resolve(out));
  const placement = placeNodes(flags, clusterName);
  const { deployment, machines } = placement;
  if (machines.length > LIMITS.maxNodes) {
    throw new UsageError(`a cluster has at most ${LIMITS.maxNodes} nodes`);
  }

  const created = await createMachineFolders({
    ...placement,
    out,
    clusterName,
    settings: nodeSettings(flags),
    ...(image !== null && { image }),
    hasManualRollout: flags.manualRollout,
  });

  warnOfFolderSettings(io, created.dir, nodeSettings(flags), machines.length, true);
  if (machines.length % 2 === 0 && !globals.quiet) {
    const fewer = machines.length - 1;
    io.err.write(
      `${machines.length} nodes tolerate only as many failures as ${fewer}: an odd number is better\n`,
    );
  }

  await printLinesOrJson(
    io,
    globals,
    describeMachineFolders(created, machines, deployment, image ?? undefined),
    created,
  );

  return 0;
}

function refuseMisplacedFlags({
  for: platform,
  image,
  manualRollout,
  namespace,
  node,
  nodes,
  rootless,
}: InitFlags): void {
  if (rootless && platform !== 'compose') throw new UsageError('--rootless needs --for compose');
  if (manualRollout && platform !== 'kubernetes') {
    throw new UsageError('--manual-rollout needs --for kubernetes');
  }
  if (namespace !== null && platform !== 'kubernetes') {
    throw new UsageError('--namespace needs --for kubernetes');
  }

  if (platform === null || platform === 'systemd') {
    if (image !== null) throw new UsageError('--image needs --for compose or --for kubernetes');
    if (node.length === 0) {
      throw new UsageError('init needs a --node for each machine', { next: EXAMPLE });
    }
  }

  if (image !== null && !/^[\w./:@-]+$/.test(image)) {
    throw new UsageError(`--image cannot be "${image}"`);
  }
  if (platform === 'kubernetes' && node.length > 0) {
    throw new UsageError('Kubernetes names the nodes by itself', {
      next: `replace --node with --nodes ${node.length}`,
    });
  }
  if (nodes !== null && node.length > 0) {
    throw new UsageError('the --node options already set the number of nodes', {
      next: 'leave out --nodes',
    });
  }
}

function placeNodes(flags: InitFlags, name: string): Placement {
  const count = flags.nodes ?? DEFAULT_CONTAINERS;
  const hostNames = parseHostNames(flags.hostName);
  if (flags.for === 'kubernetes') {
    const set = { name, namespace: flags.namespace ?? 'default' };
    return {
      deployment: { platform: 'kubernetes', namespace: set.namespace, fixedTemplate: true },
      machines: podAddresses(set, count),
      hostNames: [...new Set([...serviceNames(set), ...hostNames])],
    };
  }

  return {
    deployment:
      flags.for === null
        ? null
        : {
            platform: flags.for,
            ...(flags.for === 'compose' && {
              project: createProjectName(name),
              rootless: flags.rootless,
            }),
          },
    machines: flags.node.length === 0 ? composeMachines(count) : parseMachineAddresses(flags.node),
    hostNames,
  };
}

export function describeMachineFolders(
  created: Pick<MachineFolders, 'clusterName' | 'dir'>,
  machines: readonly MachineAddress[],
  deployment: Deployment | null,
  image?: string,
): readonly string[] {
  const nearby = relative(process.cwd(), created.dir) || '.';
  // scp would read a leading dash as an option, and a name before a colon as a host.
  const dir = /^\.\.|^-|:/.test(nearby) ? created.dir : nearby;
  const shown = quoteWordIfNeeded(dir);
  const wrote = `${created.clusterName}: wrote the folders of ${machines.map(({ id }) => id).join(', ')} to ${created.dir}`;
  if (deployment !== null) {
    const commands = applyCommands(deployment, dir, machines).map((line) => `  ${line}`);
    return [
      wrote,
      ...describeInstallation(deployment, image),
      'Start the nodes:',
      ...commands,
      `Keep ${shown} secret: it has the tokens, and ca.key signs certificates.`,
    ];
  }
  return [
    wrote,
    'Copy each to its machine, and start the node there:',
    ...machines.map((machine) => `  ${copyCommand(dir, machine)}`),

    ...machines.map(({ id, host }) => `  ${host}: raftkv-tui node --config ${id}/node.json`),
    `Keep the rest of ${shown} here: ca.key signs the certificates of new nodes.`,
  ];
}
