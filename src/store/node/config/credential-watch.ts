/**
 * Reloads a node's tokens and certificates when their files change. main.ts calls `start` once the
 * node serves, and `reload` at SIGHUP. The files are polled, because events of the file system miss
 * a link that is swapped further up in the path, which is how Kubernetes updates a secret. A change
 * is loaded once two polls in a row have seen the same files, so that a certificate is not read
 * before its key has been copied.
 */
import type { Clock } from '../../../base/clock.ts';
import { toError } from '../../../base/cluster-error.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import { checkCertificates } from '../check/certificates.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { type LoadedNodeConfig, loadNodeConfig } from './load-config.ts';
import { versionOfFile } from './secret-file.ts';

const POLL_MS = 1_000;
/** A refused certificate is tried again, because it may only not be valid yet. */
const RETRY_POLLS = 60;

type FileVersions = ReadonlyMap<string, string>;

export interface CredentialTarget {
  /**
   * Uses new access tokens and TLS certificates from now on, and ignores other changes. Throws for
   * a foreign authority.
   */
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
  #inUse: LoadedNodeConfig;
  #reloaded: Promise<void> = Promise.resolve();
  #pollsUntilRetry = Number.POSITIVE_INFINITY;

  constructor(
    configFile: string,
    loaded: LoadedNodeConfig,
    node: CredentialTarget,
    log: NodeLogger,
  ) {
    this.#configFile = configFile;
    this.#node = node;
    this.#log = log;
    this.#inUse = loaded;
    this.#attempted = loaded.credentialFiles ?? new Map();
  }

  start(clock: Pick<Clock, 'every'>): void {
    clock.every(POLL_MS, () => this.#poll());
  }

  /**
   * If the new files are refused, the old credentials stay in use. Reloads run in order, so the
   * newest files win.
   */
  reload(): Promise<void> {
    // A failure may be the fault of node.json, so that file is watched too until a reload succeeds.
    this.#attempted = readVersions([...this.#attempted.keys(), this.#configFile]);
    this.#pollsUntilRetry = Number.POSITIVE_INFINITY;
    this.#reloaded = this.#reloaded.then(() => this.#load());
    return this.#reloaded;
  }

  /** Resolves when the reloads that have begun are over. */
  get settled(): Promise<void> {
    return this.#reloaded;
  }

  async #load(): Promise<void> {
    try {
      const loaded = await loadNodeConfig(this.#configFile, { inUse: this.#inUse });
      await this.#refuseWorseCertificates(loaded);
      this.#node.replaceCredentials(loaded);
      this.#inUse = loaded;
      this.#attempted = loaded.credentialFiles ?? new Map();
      // The tokens were loaded all the same, so that a damaged key cannot hold up a revocation.
      const { damagedFiles = [] } = loaded;
      if (damagedFiles.length > 0) {
        this.#noteFailure('keys or certificates', new Error(damagedFiles.join('; ')));
      }
    } catch (caught) {
      this.#noteFailure('tokens and certificates', toError(caught));
    }
  }

  #noteFailure(what: string, error: Error): void {
    this.#node.noteReloadFailure(error);
    this.#log('error', `cannot reload ${what}: the old ones stay in use`, { error: error.message });
  }

  /**
   * If the certificates in use fail too, there is nothing to protect, and it must stay possible to
   * withdraw a token.
   */
  async #refuseWorseCertificates(loaded: LoadedNodeConfig): Promise<void> {
    const error = await findCertificateError(loaded);
    if (error === undefined) return;
    if (
      error.level !== 'fatal' &&
      (await findCertificateError({ ...this.#inUse, config: loaded.config })) !== undefined
    ) {
      return;
    }
    this.#pollsUntilRetry = RETRY_POLLS;
    throw new Error(error.text);
  }

  #poll(): void {
    const current = readVersions([...this.#attempted.keys()]);
    const hasSettled = isSame(current, this.#polled);
    this.#polled = current;
    this.#pollsUntilRetry -= 1;
    if (hasSettled && (this.#pollsUntilRetry <= 0 || !isSame(current, this.#attempted))) {
      void this.reload();
    }
  }
}

async function findCertificateError(loaded: LoadedNodeConfig): Promise<StartProblem | undefined> {
  return (await checkCertificates(loaded)).find(
    ({ level }) => level === 'fatal' || level === 'error',
  );
}

const readVersions = (paths: readonly string[]): FileVersions =>
  new Map(paths.map((path) => [path, versionOfFile(path)]));

const isSame = (one: FileVersions, other: FileVersions): boolean =>
  [...one].every(([path, version]) => other.get(path) === version);
