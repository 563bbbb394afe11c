/**
 * The shell lines that advice names. Those of systemd run on the node's machine, and those of
 * Compose beside compose.yaml.
 */
import { quoteForUserShell } from '../../base/text/quote.ts';
import { CONFIG_DIR, DATA_DIR } from './layout.ts';
import type { Deployment } from './platform.ts';
import { podOf } from './pod-names.ts';

export interface PlatformCommands {
  logs(ids: readonly string[]): string;
  /** Kubernetes starts pods by itself, so its command shows why they do not start. */
  start(ids: readonly string[]): string;
  restart(id: string): string;
  /**
   * Waits until the other nodes can serve without this one, and fails if they cannot. It precedes
   * each planned restart.
   */
  canStop(id: string): string;
  /**
   * Restarts a node without its data. Kubernetes deletes the volume; the others keep the old
   * folder.
   */
  refill(id: string): string;
  /** Checks everything that the node's next start needs. */
  check(id: string): string;
  /**
   * Copies the data folder of a running node into `COPIES_FOLDER`. It runs on the operator's
   * machine, and fails if the copy exists.
   */
  copyData(id: string, place: OperatorPlace): string;
}

interface OperatorPlace {
  /** The node's machine. */
  readonly host: string;
  readonly operatorDir: string;
}

/** The folder that advice gives to `recover --live`. */
export const COPIES_FOLDER = 'disks';

/**
 * The folder gets its name only once the copy is whole, so a line that has failed can be repeated.
 * Without gzip, tar does not notice a stream that is cut at a header.
 */
function copyWithTar(id: string, remoteShell: string): string {
  const part = `${COPIES_FOLDER}/.part/${id}`;
  const copy = `${remoteShell} tar -cz -C ${DATA_DIR} . | tar -xz -C ${part}`;
  return `rm -rf ${part} && mkdir -p -m 700 ${part} && ${copy} && mv ${part} ${COPIES_FOLDER}`;
}

const MOVE_ASIDE = `-T --backup=numbered ${DATA_DIR} ${DATA_DIR}.old`;
const checkIn = (folder: string): string => `node --config ${folder}/node.json --check`;
const canStop = (id: string): string => `can-stop ${id} --wait 2m`;

export const SYSTEMD: PlatformCommands = {
  logs: () => 'sudo journalctl -u raftkv -n 50',
  start: () => 'sudo systemctl start raftkv',
  restart: () => 'sudo systemctl restart raftkv',
  canStop: (id) => `sudo raftkv-tui ${canStop(id)} --cluster ${CONFIG_DIR}`,
  refill: () =>
    `sudo systemctl stop raftkv && sudo mv ${MOVE_ASIDE} && sudo systemctl start raftkv`,
  check: () => `sudo -u raftkv raftkv-tui ${checkIn(CONFIG_DIR)}`,
  copyData: (id, { host }) => copyWithTar(id, `ssh ${quoteForUserShell(host)} sudo`),
};

const COMPOSE: PlatformCommands = {
  logs: (ids) => `docker compose logs --tail 50 ${ids.join(' ')}`,
  start: (ids) => `docker compose up --detach ${ids.join(' ')}`,
  restart: (id) => `docker compose restart ${id}`,
  canStop: (id) => `docker compose run --rm operator ${canStop(id)}`,
  refill: (id) =>
    `docker compose stop ${id} && docker compose run --rm --entrypoint mv ${id} ${MOVE_ASIDE} && ${COMPOSE.start([id])}`,
  check: (id) => `docker compose run --rm ${id} ${checkIn(CONFIG_DIR)}`,
  copyData: (id, { operatorDir }) =>
    copyWithTar(
      id,
      `docker compose --project-directory ${quoteForUserShell(operatorDir)} exec -T ${id}`,
    ),
};

export function platformCommands(deployment: Deployment): PlatformCommands {
  if (deployment.platform !== 'kubernetes') {
    return deployment.platform === 'systemd' ? SYSTEMD : COMPOSE;
  }

  const kubectl = `kubectl -n ${deployment.namespace}`;
  const restart = (id: string): string => `${kubectl} delete pod ${podOf(id)}`;
  return {
    logs: (ids) => ids.map((id) => `${kubectl} logs --tail 50 ${podOf(id)}`).join('; '),
    start: (ids) => `${kubectl} describe pod ${ids.map(podOf).join(' ')}`,
    restart,
    canStop: (id) =>
      `${kubectl} exec ${podOf(id)} -- raftkv-tui ${canStop(id)} --cluster ${CONFIG_DIR}/${podOf(id)}`,
    refill: (id) => `${kubectl} delete pvc data-${podOf(id)} --wait=false && ${restart(id)}`,
    check: (id) =>
      `${kubectl} exec ${podOf(id)} -- raftkv-tui ${checkIn(`${CONFIG_DIR}/${podOf(id)}`)}`,
    copyData: (id) => copyWithTar(id, `${kubectl} exec ${podOf(id)} --`),
  };
}
