/**
 * A Compose file with a service for each node, and one that runs the operator's commands inside
 * their network.
 */
import { randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { ClusterError } from '../../base/cluster-error.ts';
import {
  CONFIG_DIR,
  type DeploymentFile,
  type DeploymentPlan,
  IMAGE_UID,
  OPEN_FILES,
  REWRITTEN,
  STATE_DIR,
  yaml,
} from '../../cluster/platform/layout.ts';
import type { DeploymentOn } from '../../cluster/platform/platform.ts';
import type { NodeConfig } from '../../store/node/config/config.ts';
import { type MachineAddress, machineOf } from '../system/machine-address.ts';

const FIRST_PORT = 7001;
const OPERATOR = 'operator';
/** Where the commands of that service see the operator's folder. */
export const OPERATOR_MOUNT = '/cluster';

/** The ports differ, so that each node can publish its own. */
export function composeMachines(count: number): readonly MachineAddress[] {
  return Array.from({ length: count }, (_, at) => ({
    id: `n${at + 1}`,
    host: `n${at + 1}`,
    port: FIRST_PORT + at,
  }));
}

/**
 * By default, Compose names the volumes after the folder, so two folders of one name would share
 * them.
 */
export function createProjectName(clusterName: string): string {
  return `raftkv-${clusterName.toLowerCase().replace(/[^a-z0-9]+/g, '-')}-${randomBytes(3).toString('hex')}`;
}

export function composeFiles(
  { configs, image }: DeploymentPlan,
  { project, rootless }: DeploymentOn<'compose'>,
): readonly DeploymentFile[] {
  // The option z lets containers read a mount under SELinux. In an older folder, it would make `up`
  // restart all nodes at once.
  const hasLabels = project !== undefined;
  const text = `${REWRITTEN}
# Set the image in .env, and make other changes in compose.override.yaml.
x-container: &container
  image: \${RAFTKV_IMAGE}
  user: \${RAFTKV_USER}
  # This group may write to a new volume.
  group_add: ["${IMAGE_UID}"]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
${configs.map((config) => nodeService(config, configs, hasLabels)).join('\n')}
  # docker compose run --rm ${OPERATOR} status
  ${OPERATOR}:
    <<: *container
    profiles: [tools]
    entrypoint: ["raftkv-tui", "--cluster", "${OPERATOR_MOUNT}"]
    command: ["status"]
    working_dir: ${OPERATOR_MOUNT}
    volumes: [".:${OPERATOR_MOUNT}${hasLabels ? ':z' : ''}"]

volumes:
${configs.map(({ id }) => `  ${id}-data:\n`).join('')}`;
  const projectLines = `# The volumes are named after the project, so another name selects empty ones.\nCOMPOSE_PROJECT_NAME=${project}\n`;
  const variables = `RAFTKV_IMAGE=${image}
# The owner of this folder, since no other user can read its secrets. With rootless Docker or Podman, that is 0:0.
RAFTKV_USER=${rootless === true ? '0:0' : `${process.getuid?.()}:${process.getgid?.()}`}
${project === undefined ? '' : projectLines}`;
  return [
    { path: 'compose.yaml', text, isEditable: false },
    { path: '.env', text: variables, isEditable: true },
  ];
}

function nodeService(config: NodeConfig, all: readonly NodeConfig[], hasLabels: boolean): string {
  const { id, hostNames = [], listen, members } = config;
  const machines = members.map(machineOf);
  const host = machines.find((each) => each.id === id)?.host ?? id;
  const isShared = machines.some(
    (other) => other.id !== id && [other.id, other.host].includes(host),
  );
  if (isIP(host) !== 0 || host === 'localhost' || isShared) {
    throw new ClusterError(
      `With Compose, each node needs a host name of its own, such as ${id}=${id}:${listen.port}.`,
    );
  }
  if (id === OPERATOR) {
    throw new ClusterError(
      `With Compose, the name ${OPERATOR} is taken by the service that runs commands.`,
    );
  }

  const portsOf = (node: NodeConfig): readonly number[] => [
    node.listen.port,
    ...(node.etcdApi ? [node.etcdApi.port] : []),
  ];

  // If several nodes use a port, the first one publishes it.
  const published = portsOf(config).filter(
    (port) => all.find((node) => portsOf(node).includes(port)) === config,
  );

  const probe = `https.get('https://localhost:${listen.port}/readyz', { ca: fs.readFileSync('${CONFIG_DIR}/ca.crt') }, (response) => process.exit(response.statusCode === 200 ? 0 : 1))`;
  return `  ${yaml(id)}:
    <<: *container
    command: ${yaml(['node', '--config', `${CONFIG_DIR}/node.json`])}
    restart: unless-stopped
    networks:
      default:
        aliases: ${yaml([host, ...hostNames.filter((name) => isIP(name.replace(/^\[|\]$/g, '')) === 0)])}
    ports: ${yaml(published.map((port) => `127.0.0.1:${port}:${port}`))}
    volumes: ${yaml([`./${id}:${CONFIG_DIR}:ro${hasLabels ? ',z' : ''}`, `${id}-data:${STATE_DIR}`])}
    ulimits:
      nofile: ${OPEN_FILES}
    healthcheck:
      test: ${yaml(['CMD', 'node', '-e', probe])}
      interval: 10s
      # A node is healthy only once it has loaded its data and caught up.
      start_period: 15m
`;
}
