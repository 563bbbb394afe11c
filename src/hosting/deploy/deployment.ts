/**
 * How the nodes of an operator's folder are run. deployment.json records it, so that updates of the
 * folder keep its files current.
 */
import { findOwnCommand, isExecutable } from '../../base/package-files.ts';
import { describePackagePath } from '../../base/text/package-paths.ts';
import { readProgramVersion } from '../../base/text/program-version.ts';
import { quoteForPosixShell as quote } from '../../base/text/quote.ts';
import { DATA_DIR, type DeploymentFile, EXECUTABLE_FILE } from '../../cluster/platform/layout.ts';
import { Deployment } from '../../cluster/platform/platform.ts';
import { podOf } from '../../cluster/platform/pod-names.ts';
import type { NodeConfig } from '../../store/node/config/config.ts';
import { parseJsonFileOrThrow } from '../local/folder/file-schemas.ts';
import type { MachineAddress } from '../system/machine-address.ts';
import { readPrivateFile } from '../system/private-files.ts';
import { composeFiles, OPERATOR_MOUNT } from './compose.ts';
import { type KubernetesOptions, kubernetesFiles } from './kubernetes.ts';
import { operatorFolderPaths } from './operator-folder.ts';
import { systemdFiles } from './systemd.ts';

const MAX_FILE_BYTES = 4_096;

/** Null for a folder whose nodes are started by hand. */
export async function readDeployment(dir: string): Promise<Deployment | null> {
  const path = operatorFolderPaths.deployment(dir);
  const text = await readPrivateFile(path, MAX_FILE_BYTES);
  return text === null ? null : parseJsonFileOrThrow(Deployment, text, path, 'Correct it.');
}

/**
 * Containers mount the node's folder read-only, so the node cannot write members.json there by
 * itself.
 */
export const isInContainers = (deployment: Deployment | null): boolean =>
  deployment !== null && deployment.platform !== 'systemd';

/**
 * Kubernetes keeps the volume of a removed pod. A later member in that pod has a folder of its own
 * there, and never opens the old one.
 */
export function dataDirOf(deployment: Deployment | null, id: string): string {
  if (deployment === null) return 'data';
  return deployment.platform === 'kubernetes' && podOf(id) !== id ? `${DATA_DIR}-${id}` : DATA_DIR;
}

const defaultImage = (): string => `raftkv-tui:${readProgramVersion()}`;

/**
 * Says how the nodes get this program. An image is built from the Dockerfile of this package,
 * unless a digest names one that exists.
 */
export function describeInstallation(
  deployment: Deployment | null,
  image = defaultImage(),
): readonly string[] {
  if (deployment?.platform === 'systemd' && isExecutable()) {
    return [
      `Each machine needs this program as ${EXECUTABLE_FILE}. To copy it there, see: raftkv-tui help executable`,
    ];
  }
  if (!isInContainers(deployment) || image.includes('@')) return [];

  const folder = quote(describePackagePath(''));
  const unpack = isExecutable()
    ? [`  [ -d ${folder} ] || ${quote(findOwnCommand(process.env))} unpack`]
    : [];

  const build = [
    'Build the image, unless you have it:',
    ...unpack,
    `  docker build --tag ${image} ${folder}`,
  ];
  if (deployment?.platform === 'compose') return build;
  if (image.includes('/')) return [...build, `  docker push ${image}`];

  return [
    ...build,
    'Load it onto the machines of Kubernetes, or push it to a registry and name it in kubernetes.yaml.',
  ];
}

/** Throws a ClusterError if the platform cannot run these members. */
export function deploymentFiles(
  deployment: Deployment | null,
  configs: readonly NodeConfig[],
  {
    image = defaultImage(),
    ...options
  }: KubernetesOptions & { readonly image?: string | undefined },
): readonly DeploymentFile[] {
  if (deployment === null) return [];
  if (deployment.platform === 'kubernetes') {
    return kubernetesFiles({ configs, image }, deployment, options);
  }
  return deployment.platform === 'compose'
    ? composeFiles({ configs, image }, deployment)
    : systemdFiles({ configs, image });
}

/**
 * How new tokens and certificates in `dir` reach the running nodes; null if the operator copies
 * them by hand.
 */
export function describeDelivery(deployment: Deployment | null, dir: string): string | null {
  if (deployment === null) return null;
  if (deployment.platform === 'kubernetes') return `run kubectl apply -k ${quote(dir)}`;
  if (deployment.platform === 'compose') return 'the containers load the new files by themselves';
  return "copy each node's folder to its machine, and run its install.sh";
}

/**
 * Unless it is given names or --no-recreate, `up` restarts all nodes whose services have changed,
 * at the same time.
 */
function composeUp(dir: string, words: string): string {
  const line = `docker compose up --detach ${words}`;
  return dir === OPERATOR_MOUNT ? line : `(cd ${quote(dir)} && ${line})`;
}

/**
 * The command lines that start these nodes from the operator's folder `dir`, or give them its
 * current files.
 */
export function applyCommands(
  deployment: Deployment,
  dir: string,
  machines: readonly MachineAddress[],
): readonly string[] {
  if (deployment.platform === 'kubernetes') return [`kubectl apply -k ${quote(dir)}`];
  if (deployment.platform === 'compose') {
    return [composeUp(dir, machines.map(({ id }) => id).join(' '))];
  }
  return machines.map(
    (machine) =>
      `${copyCommand(dir, machine)} && ssh ${machine.host} 'sudo sh ${machine.id}/install.sh && rm -r ${machine.id}'`,
  );
}

/** The command line that copies a node's folder to its machine. */
export function copyCommand(dir: string, { id, host }: MachineAddress): string {
  return `scp -r ${quote(`${dir}/${id}`)} ${quote(host.includes(':') ? `[${host}]:` : `${host}:`)}`;
}

/** The command line that stops a removed member for good. Its data stay. */
export function retireCommand(
  deployment: Deployment,
  dir: string,
  { host }: MachineAddress,
): string {
  if (deployment.platform === 'systemd') return `ssh ${host} sudo systemctl disable --now raftkv`;
  if (deployment.platform === 'compose') return composeUp(dir, '--no-recreate --remove-orphans');
  return applyCommands(deployment, dir, []).join();
}
