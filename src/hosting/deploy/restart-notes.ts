/**
 * Warns if a rewritten file of the operator's folder would make its platform restart the nodes that
 * already run.
 */
import type { Deployment } from '../../cluster/platform/platform.ts';
import { platformCommands } from '../../cluster/platform/platform-commands.ts';

/** A service of compose.yaml, which begins with its quoted name. */
const SERVICE = /^ {2}"(.+)":\n(?: {4}.*\n)+/gm;
/** The part of kustomization.yaml that changes the template of the pods. */
const POD_TEMPLATE = / template:\n(?: {10}.*\n)+/;
const PATCH_ON_DELETE = `'{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`;

export interface FileChange {
  readonly path: string;
  readonly before: string;
  readonly after: string;
}

export function describeRestarts(
  deployment: Deployment,
  name: string,
  { path, before, after }: FileChange,
): readonly string[] {
  const { canStop, restart, start } = platformCommands(deployment);
  if (
    deployment.platform === 'compose' &&
    path === 'compose.yaml' &&
    hasChangedService(before, after)
  ) {
    return [
      'compose.yaml has changed for existing nodes, so docker compose up without a name would restart them all at once.',
      `In its folder, apply it to one node at a time: ${canStop('NODE')} && ${start(['--wait', 'NODE'])}`,
    ];
  }
  if (
    deployment.platform !== 'kubernetes' ||
    POD_TEMPLATE.exec(before)?.[0] === POD_TEMPLATE.exec(after)?.[0]
  ) {
    return [];
  }

  return [
    'Applying this folder restarts every pod, even while another one is not ready.',
    `To prevent that, first run: kubectl -n ${deployment.namespace} patch statefulset ${name} -p ${PATCH_ON_DELETE}`,
    `After you have applied it, restart one pod at a time: ${canStop('POD')} && ${restart('POD')}`,
  ];
}

function hasChangedService(before: string, after: string): boolean {
  const services = new Map(Array.from(before.matchAll(SERVICE), ([text, id]) => [id, text]));
  return Array.from(after.matchAll(SERVICE)).some(
    ([text, id]) => (services.get(id) ?? text) !== text,
  );
}
