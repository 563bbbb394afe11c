/**
 * Reloads a node's tokens and certificates when their files change. main.ts calls `start` once the node serves, and `reload` at
 * SIGHUP. The files are polled, because events of the file system miss a link that is swapped further up in the path, which is how
 * Kubernetes updates a secret. A change is loaded once two polls in a row have seen the same files, so that a certificate is not
 * read before its key has been copied.
 */
import type { Clock } from '../../../base/clock.ts';
import { toError } from '../../../base/cluster-error.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { type LoadedNodeConfig, loadNodeConfig } from './load-config.ts';
import { versionOfFile } from './secret-file.ts';

const POLL_MS = 1_000;

type FileVersions = ReadonlyMap<string, string>;

export interface CredentialTarget {
  /** Uses new access tokens and TLS certificates from now on, and ignores other changes. Throws for a foreign authority. */
  replaceCredentials(loaded: LoadedNodeConfig): void;
  /** Reports in the node's status that the credentials could not be read again. */
  noteReloadFailure(error: Error): void;
}

export class CredentialWatch {
  readonly #configFile: string;
  readonly #node: CredentialTarget;
  readonly #log: NodeLogger;
  /** The files as they were at the last attempt to load them. */
  #attempted: FileVersions;
  #polled: FileVersions = new Map();

  constructor(configFile: string, loaded: LoadedNodeConfig, node: CredentialTarget, log: NodeLogger) {
    this.#configFile = configFile;
    this.#node = node;
    this.#log = log;
    this.#attempted = loaded.credentialFiles ?? new Map();
  }

  start(clock: Pick<Clock, 'every'>): void {
    clock.every(POLL_MS, () => this.#poll());
  }

  /** If the new files are refused, the old credentials stay in use until the files change again. */
  async reload(): Promise<void> {
    // A failure may be the fault of node.json, so that file is watched too until a reload succeeds.
    this.#attempted = readVersions([...this.#attempted.keys(), this.#configFile]);
    try {
      const loaded = await loadNodeConfig(this.#configFile);
      this.#node.replaceCredentials(loaded);
      this.#attempted = loaded.credentialFiles ?? new Map();
    } catch (caught) {
      const error = toError(caught);
      this.#node.noteReloadFailure(error);
      this.#log('error', 'cannot reload tokens and certificates: the old ones stay in use', { error: error.message });
    }
  }

  #poll(): void {
    const current = readVersions([...this.#attempted.keys()]);
    const hasSettled = isSame(current, this.#polled);
    this.#polled = current;
    if (hasSettled && !isSame(current, this.#attempted)) void this.reload();
  }
}

const readVersions = (paths: readonly string[]): FileVersions => new Map(paths.map((path) => [path, versionOfFile(path)]));

const isSame = (one: FileVersions, other: FileVersions): boolean =>
  [...one].every(([path, version]) => other.get(path) === version);
