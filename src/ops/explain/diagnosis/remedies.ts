/** Steps of remedies that depend on where a cluster runs: on this machine, or on others. */

import { joinWithConjunction } from '../../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type RemedyStep, runCommand } from '../finding.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { isReporting } from './reports.ts';

export const isLocal = ({ dir }: ClusterStatus): boolean => dir !== null;

export function addressOf(cluster: ClusterStatus, id: string): string {
  return urlOf(cluster, id)?.host || id;
}

export const hostOf = (url: string): string => URL.parse(url)?.host || url;

function urlOf({ nodes }: ClusterStatus, id: string): URL | null {
  return URL.parse(nodes.find((node) => node.id === id)?.url ?? '');
}

/** Work on the machines of some nodes, which the step names unless the cluster runs on this one. */
export function onMachines(cluster: ClusterStatus, ids: readonly string[], text: string): RemedyStep {
  if (isLocal(cluster)) return byHand(text);
  const hosts = new Set(ids.map((id) => urlOf(cluster, id)?.hostname || `the machine of ${id}`));
  return { type: 'manual', text, machine: joinWithConjunction([...hosts]) };
}

export function startNodes(cluster: ClusterStatus, ids: readonly string[]): RemedyStep {
  if (isLocal(cluster)) return runCommand('restart', ids.join(','));
  const asNode = `, as a service or with raftkv-tui node --config ${ids.length === 1 ? ids[0] : 'NODE'}/node.json`;
  const how = foreignEngineOf(cluster) === null ? asNode : '';
  return onMachines(cluster, ids, `start ${joinWithConjunction(ids)}${how}`);
}

/** Gives nodes an empty data folder, which the leader fills. */
export function refillNodes(cluster: ClusterStatus, ids: readonly string[]): readonly RemedyStep[] {
  const byHandFor = (id: string): RemedyStep =>
    onMachines(cluster, [id], `stop ${id}, move its data folder aside, and start it again`);
  return ids.map((id) => (isLocal(cluster) ? runCommand('refill', id, '--yes') : byHandFor(id)));
}

/** Copies files from the operator's folder over those of running nodes, and makes the nodes read them. Another authority needs a restart. */
export function replaceFiles(
  cluster: ClusterStatus,
  ids: readonly string[],
  files: readonly string[],
  then: 'send SIGHUP to' | 'restart' = 'send SIGHUP to',
): RemedyStep {
  const folders = ids.map((id) => `${cluster.operatorDir ?? "the operator's folder"}/${id}`);
  const source = cluster.operatorDir === undefined ? "the operator's folder" : joinWithConjunction(folders);
  const text = `replace ${joinWithConjunction(files)} of ${joinWithConjunction(ids)} with the ${files.length === 1 ? 'one' : 'ones'} in ${source}`;
  return onMachines(cluster, ids, `${text}, then ${then} ${joinWithConjunction(ids)}`);
}

export const CERTIFICATE_FILES = ['ca.crt', 'node.crt', 'node.key'];

export function renewCertificates(cluster: ClusterStatus, ids: readonly string[]): readonly RemedyStep[] {
  const engine = foreignEngineOf(cluster);
  if (engine !== null) return [onMachines(cluster, ids, engine.renewCertificates)];
  const renew =
    cluster.operatorDir === undefined
      ? byHand("run raftkv-tui renew with the operator's folder as --cluster")
      : runCommand('renew');
  return [renew, replaceFiles(cluster, ids, CERTIFICATE_FILES)];
}

/** The last resort when a majority of the logs is lost: continuing from the node with the newest log. */
export function recoverFromLostDisks(cluster: ClusterStatus): readonly RemedyStep[] {
  const engine = foreignEngineOf(cluster);
  if (engine !== null) return [byHand(engine.restore)];
  if (isLocal(cluster)) return [runCommand('stop'), runCommand('recover'), runCommand('start', '--detach')];
  const [best] = cluster.nodes
    .filter(isReporting)
    .sort((a, b) => b.status.lastTerm - a.status.lastTerm || b.status.lastIndex - a.status.lastIndex);
  if (best === undefined) return [];
  if (best.status.lastIndex === 0)
    return [
      byHand('no running node has data: run raftkv-tui recover with the folder of a stopped node that has, or restore a backup'),
    ];
  const { id } = best;
  return [
    onMachines(
      cluster,
      cluster.nodes.map((node) => node.id),
      'stop the nodes that still run',
    ),
    onMachines(
      cluster,
      [id],
      `run raftkv-tui recover with the folder of ${id}, then start ${id}; writes that ${id} lacks are lost`,
    ),
    ...(cluster.operatorDir === undefined ? [] : [runCommand('sync', id)]),
  ];
}

export const backUp = (id: string): RemedyStep => runCommand('backup', `${id}.backup`, '--from', id);
