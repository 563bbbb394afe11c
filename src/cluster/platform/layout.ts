/**
 * What the files for systemd, Compose and Kubernetes have in common. The Dockerfile uses the same
 * paths and user.
 */
import type { NodeConfig } from '../../store/node/config/config.ts';

export const CONFIG_DIR = '/etc/raftkv';
export const UNIT_FILE = '/etc/systemd/system/raftkv.service';
export const EXECUTABLE_FILE = '/usr/local/bin/raftkv-tui';
/**
 * The volume or mount point. The data are one level down, so that their folder can be moved aside.
 */
export const STATE_DIR = '/var/lib/raftkv';
export const DATA_DIR = `${STATE_DIR}/data`;
/** The id of the user `node` in the image, and of its group. */
export const IMAGE_UID = 1000;
export const OPEN_FILES = 65_536;
export const REWRITTEN = '# raftkv-tui rewrites this file at each sync, renew and member change.';

export interface DeploymentFile {
  /** Relative to the operator's folder. */
  readonly path: string;
  readonly text: string;
  /** Whether the file belongs to the operator once it exists, and is never rewritten. */
  readonly isEditable: boolean;
}

export interface DeploymentPlan {
  readonly configs: readonly NodeConfig[];
  readonly image: string;
}

/** JSON is valid YAML, and no name in quotes is mistaken for a number or a boolean. */
export const yaml = (value: string | readonly string[]): string =>
  JSON.stringify(value).replaceAll('","', '", "');
