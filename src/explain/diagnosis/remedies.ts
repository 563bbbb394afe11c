/** Steps of remedies that depend on where a cluster runs: on this machine, or on others. */

import { quoteForUserShell } from '../../base/text/quote.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { COPIES_FOLDER, platformCommands } from '../../cluster/platform/platform-commands.ts';
import { hasLostFiles } from '../../protocol/status/halt.ts';
import { hasDamagedLog } from '../../protocol/status/status.ts';
import { listVoters } from '../connectivity.ts';
import { byHand, type RemedyStep, runCommand } from '../finding.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { isInOldCluster, isReporting } from './reports.ts';

export const isLocal = ({ dir }: ClusterStatus): boolean => dir !== null;

export function addressOf(cluster: ClusterStatus, id: string): string {
  return urlOf(cluster, id)?.host || id;
}

export const hostOf = (url: string): string => URL.parse(url)?.host || url;

function urlOf({ nodes }: ClusterStatus, id: string): URL | null {
  return URL.parse(nodes.find((node) => node.id === id)?.url ?? '');
}

/** Work on the machines of some nodes, which the step names unless the cluster runs on this one. */
export function onMachines(
  cluster: ClusterStatus,
  ids: readonly string[],
  text: string,
): RemedyStep {
  if (isLocal(cluster)) return byHand(text);
  const hosts = new Set(ids.map((id) => urlOf(cluster, id)?.hostname || `the machine of ${id}`));
  return { type: 'manual', text, machine: joinWithConjunction([...hosts]) };
}

/** Work for the supervisor of some nodes. Containers are controlled from the operator's machine. */
export function onPlatform(
  cluster: ClusterStatus,
  ids: readonly string[],
  text: string,
): RemedyStep {
  const platform = cluster.deployment?.platform;
  if (platform === 'compose') return byHand(`in the folder of compose.yaml: ${text}`);
  return platform === 'kubernetes' ? byHand(text) : onMachines(cluster, ids, text);
}

/**
 * The commands that show the logs of nodes, in brackets after a space; empty if the platform is
 * unknown.
 */
export function formatLogCommands({ deployment }: ClusterStatus, ids: readonly string[]): string {
  return deployment === undefined ? '' : ` (${platformCommands(deployment).logs(ids)})`;
}

/** A supervisor may already be starting the node again and again, so the log comes first. */
export function startNodes(cluster: ClusterStatus, ids: readonly string[]): RemedyStep {
  if (isLocal(cluster)) return runCommand('restart', ids.join(','));
  const { deployment } = cluster;
  const names = joinWithConjunction(ids);
  if (foreignEngineOf(cluster) !== null) return onMachines(cluster, ids, `start ${names}`);
  if (deployment === undefined) {
    return onMachines(cluster, ids, `start ${names}; if a node does not stay up, its log says why`);
  }

  const repair = `read the log of ${names}${formatLogCommands(cluster, ids)} and fix any error there`;
  const start = platformCommands(deployment).start(ids);
  if (deployment.platform === 'kubernetes') {
    return byHand(
      `${repair}; Kubernetes restarts pods by itself, and says why one does not start (${start})`,
    );
  }

  return onPlatform(cluster, ids, `${repair}, then start ${names} (${start})`);
}

/** Gives nodes an empty data folder, which the leader fills. */
export function refillNodes(cluster: ClusterStatus, ids: readonly string[]): readonly RemedyStep[] {
  const { deployment } = cluster;
  const byHandFor = (id: string): RemedyStep => {
    const text =
      deployment?.platform === 'kubernetes'
        ? `delete the volume of ${id} with its pod`
        : `stop ${id}, move its data folder aside, and start it again`;
    return onPlatform(
      cluster,
      [id],
      deployment === undefined ? text : `${text} (${platformCommands(deployment).refill(id)})`,
    );
  };

  return ids.map((id) => (isLocal(cluster) ? runCommand('refill', id, '--yes') : byHandFor(id)));
}

export const RELOAD_NOTE = 'nodes load such files by themselves';

/**
 * Gives running nodes the files of the operator's folder. Another authority or node.json needs a
 * restart, which is a `repair` if the nodes do not serve without those files.
 */
export function replaceFiles(
  cluster: ClusterStatus,
  ids: readonly string[],
  files: readonly string[],
  then: 'reload' | 'restart' | 'repair' = 'reload',
): RemedyStep {
  const delivery = describeDelivery(cluster, ids, files);
  if (then === 'reload') return onPlatform(cluster, ids, `${delivery}; ${RELOAD_NOTE}`);
  return onPlatform(
    cluster,
    ids,
    `${delivery}, then ${(then === 'repair' ? describeRestart : describePlannedRestart)(cluster, ids)}`,
  );
}

/**
 * Says how to restart nodes that serve, without costing the quorum. On a local cluster, the command
 * `restart` checks that itself.
 */
export function describePlannedRestart(cluster: ClusterStatus, ids: readonly string[]): string {
  const restart = describeRestart(cluster, ids);
  if (isLocal(cluster) || cluster.leader === null) return restart;

  const voters: readonly string[] = listVoters(cluster);
  if (voters.length <= 2 && ids.some((id) => voters.includes(id))) {
    return `${restart}; writes stop while a voter is down`;
  }

  // `can-stop` counts no such node, so it would refuse the very restarts that end the shortage.
  if (
    cluster.nodes.some(
      ({ status }) => status?.shortage?.kind === 'memory' && status.shortage.refusesWrites,
    )
  ) {
    return `${restart}, but only while status shows all other nodes up`;
  }

  const id = nameOrPlaceholder(ids);
  const commands = cluster.deployment === undefined ? null : platformCommands(cluster.deployment);
  const line = commands === null ? '' : ` (${commands.canStop(id)} && ${commands.restart(id)})`;
  return `restart ${joinWithConjunction(ids)}${ids.length === 1 ? '' : ' one at a time, each'} only after can-stop ${id} succeeds${line}`;
}

const nameOrPlaceholder = (ids: readonly string[]): string =>
  ids.length === 1 ? ids.join() : 'NODE';

function describeRestart({ deployment }: ClusterStatus, ids: readonly string[]): string {
  const line =
    deployment === undefined
      ? ''
      : ` (${platformCommands(deployment).restart(nameOrPlaceholder(ids))})`;
  return `restart ${joinWithConjunction(ids)}${ids.length === 1 ? '' : ', one at a time'}${line}`;
}

function describeDelivery(
  { deployment, operatorDir }: ClusterStatus,
  ids: readonly string[],
  files: readonly string[],
): string {
  const names = joinWithConjunction(files);
  const source =
    operatorDir === undefined
      ? "the operator's folder"
      : joinWithConjunction(ids.map((id) => `${operatorDir}/${id}`));
  if (deployment?.platform === 'compose') {
    return `check ${names} in ${source}, which the containers read in place (sync writes the tokens, and renew the certificates)`;
  }
  if (deployment?.platform === 'kubernetes') {
    return `run kubectl apply -k ${quoteForUserShell(operatorDir ?? '.')} to deliver ${names}`;
  }

  const replace = `replace ${names} of ${joinWithConjunction(ids)} with the ${files.length === 1 ? 'one' : 'ones'} in ${source}`;
  return deployment === undefined
    ? replace
    : `${replace}, by copying the node's folder there and running its install.sh`;
}

export const CERTIFICATE_FILES = ['ca.crt', 'node.crt', 'node.key'];

export function renewCertificates(
  cluster: ClusterStatus,
  ids: readonly string[],
): readonly RemedyStep[] {
  const engine = foreignEngineOf(cluster);
  if (engine !== null) return [onMachines(cluster, ids, engine.renewCertificates)];
  const renew =
    cluster.operatorDir === undefined
      ? byHand("run raftkv-tui renew with the operator's folder as --cluster")
      : runCommand('renew');
  // The containers of Compose read the renewed files in place.
  return cluster.deployment?.platform === 'compose'
    ? [renew]
    : [renew, replaceFiles(cluster, ids, CERTIFICATE_FILES)];
}

/** Whether `restore --live` and `recover --live` have a node to work with. */
export function canRecoverLive(cluster: ClusterStatus): boolean {
  return !isLocal(cluster) && cluster.nodes.some(isReporting);
}

export const restoreLive = (): RemedyStep => runCommand('restore', 'FILE', '--live');

/** Only the operator knows whether a silent member is destroyed, so no printed command says so. */
export function reachAllMembers(cluster: ClusterStatus): readonly RemedyStep[] {
  const silent = cluster.nodes
    .filter((node) => !isReporting(node) && !isInOldCluster(node))
    .map(({ id }) => id);
  const text = `start ${joinWithConjunction(silent)}, even with an empty disk; name a member whose machine is gone for good with --destroyed in the next step`;
  return silent.length === 0 ? [] : [byHand(text)];
}

/** No step restarts a node, since its memory may have more than any disk. */
export function recoverOnMachines(cluster: ClusterStatus): readonly RemedyStep[] {
  const reporting = cluster.nodes.filter(isReporting);
  if (!reporting.some(({ status }) => hasDamagedLog(status))) {
    return [runCommand('recover', '--live')];
  }

  // A start cuts a log at its damage. The entries after it are only in the folder, and an intact
  // log can fill the hole before them.
  const withLogs = reporting.filter(
    ({ status }) =>
      !hasLostFiles(status.halted ?? null) && (hasDamagedLog(status) || status.lastIndex > 0),
  );
  return [
    ...withLogs.map(({ id }) => copyDataFolder(cluster, id)),
    runCommand('recover', COPIES_FOLDER, '--live'),
  ];
}

function copyDataFolder(cluster: ClusterStatus, id: string): RemedyStep {
  const { deployment, operatorDir = '.' } = cluster;
  const text = `leave ${id} running, and copy its data folder to ${COPIES_FOLDER}/${id} on this machine`;
  if (deployment === undefined) return byHand(text);

  const host = urlOf(cluster, id)?.hostname.replace(/^\[|\]$/g, '') || 'HOST';
  return byHand(`${text} (${platformCommands(deployment).copyData(id, { host, operatorDir })})`);
}

/**
 * The last resort when a majority of the logs is lost: `recover` continues from the best data that
 * remain.
 */
export function recoverFromLostDisks(cluster: ClusterStatus): readonly RemedyStep[] {
  const engine = foreignEngineOf(cluster);
  if (engine !== null) return [byHand(engine.restore)];
  if (isLocal(cluster)) {
    return [runCommand('stop'), runCommand('recover'), runCommand('start', '--detach')];
  }
  if (canRecoverLive(cluster)) {
    const hasData = cluster.nodes.some(
      (node) => !isReporting(node) || node.status.lastIndex > 0 || hasDamagedLog(node.status),
    );
    return [
      ...reachAllMembers(cluster),
      ...(hasData ? recoverOnMachines(cluster) : [restoreLive()]),
    ];
  }

  return [];
}

/** An empty disk may be only the folder on which a volume should be mounted. */
export function mountMissingVolumes(cluster: ClusterStatus): readonly RemedyStep[] {
  const ids = cluster.nodes.filter(({ status }) => status?.lastIndex === 0).map(({ id }) => id);
  if (ids.length === 0 || isLocal(cluster)) return [];
  const when = `if the volume of ${joinWithConjunction(ids, 'or')} is missing`;
  return [
    { ...onPlatform(cluster, ids, `${describeRemount(cluster)}, then skip the next steps`), when },
  ];
}

export function describeRemount({ deployment }: ClusterStatus): string {
  if (deployment?.platform === 'compose') {
    return 'start the project under the name that its volumes have (docker volume ls)';
  }
  if (deployment?.platform === 'kubernetes') {
    return `bind the pod's claim to its old volume (kubectl -n ${deployment.namespace} get pvc,pv)`;
  }
  return 'stop the node, mount its data volume, and start it again';
}

export const backUp = (id: string): RemedyStep =>
  runCommand('backup', `${id}.backup`, '--from', id);

export function describeCheck({ deployment, dir }: ClusterStatus, id: string): string {
  const file = dir === null ? 'node.json' : quoteForUserShell(`${dir}/${id}/node.json`);
  return `check it (${deployment === undefined ? `raftkv-tui node --config ${file} --check` : platformCommands(deployment).check(id)})`;
}
