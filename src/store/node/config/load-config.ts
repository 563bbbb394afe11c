import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { findJsonSyntaxProblem } from '../../../base/json-problem.ts';
import { editedText } from '../../../base/text/edited-text.ts';
import { quoteForPosixShell } from '../../../base/text/quote.ts';
import type { AccessToken } from '../../net/handshake-authenticator.ts';
import { LIMITED_TOKEN_FILE, parseAccessTokens, parseLimitedTokens } from './access-tokens.ts';
import { NodeConfig } from './config.ts';
import { describeNodeConfigErrors } from './config-errors.ts';
import { expandVariables } from './config-variables.ts';
import { chooseInitialMembers, describeManualEdit, readMembersFile } from './members-file.ts';
import { readSecretFile, versionOfFile } from './secret-file.ts';

export class NodeConfigError extends Error {
  override readonly name = 'ConfigError';
}

export interface LoadedNodeConfig {
  readonly config: NodeConfig;
  readonly dataDir: string;
  readonly planFile: string | null;
  readonly operationLog: string | null;
  /** The access tokens that this node itself sends to others: the first token of each token file. */
  readonly tokens: { readonly client: string; readonly admin: string; readonly peer: string };
  readonly accessTokens: readonly AccessToken[];
  readonly tls: { readonly cert: string; readonly key: string; readonly ca: string } | null;
  /** The files of `etcdApi.tls`; absent if it names none. */
  readonly etcdTls?: LoadedNodeConfig['tls'];
  /** Where the node writes members.json. Absent for a local cluster, which needs no such file. */
  readonly folder?: string;
  /** `members` as written in the file. `config.members` has those with which the node starts, which may be newer. */
  readonly configuredMembers?: NodeConfig['members'];
  /** The paths of the tokens and certificates, each with its version from just before it was read. */
  readonly credentialFiles?: ReadonlyMap<string, string>;
  /** Warnings about a valid but unsafe configuration, such as a secret file that a group can read. */
  readonly warnings?: readonly string[];
}

interface LoadOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** For commands, which may run as another user than the node. */
  readonly anyOwner?: boolean;
}

/**
 * Reads and checks a node's configuration and the secret files that it names. Throws a NodeConfigError with all
 * errors. It reads synchronously, because nothing else runs yet, and loading Node's promise-based file system API
 * would take longer than all these reads.
 */
export async function loadNodeConfig(
  file: string,
  { env = process.env, anyOwner = false }: LoadOptions = {},
): Promise<LoadedNodeConfig> {
  const folder = dirname(resolve(file));
  const at = (path: string): string => resolve(folder, path);
  const { value, problem } = expandVariables(parseJson(file, readText(file)), env);
  if (problem !== null) throw new NodeConfigError(`${file}: ${problem}`);
  // Checks the node's configuration. `jitless` stops Zod from generating code for the schema, which pays off only from about the
  // hundredth value on.
  const checked = NodeConfig.safeParse(value, { jitless: true });
  const files = new ConfigFileReader(anyOwner);
  const accessTokens = readTokens(value, at, files);
  const tls = readTls(value, at, files);
  const etcdTls = readTls(checked.data?.etcdApi, at, files);
  // Whether the node belongs to a local cluster. It then needs no members.json, because its node.json is rewritten whenever the
  // members change.
  const isLocal = checked.success && checked.data.faults?.enabled === true;
  const known = isLocal ? null : readMembersFile(folder);
  const edited = checked.success ? describeManualEdit(checked.data.members, known) : null;
  const problems = [...describeNodeConfigErrors(value, checked), ...(edited === null ? [] : [edited]), ...files.problems()];
  if (!checked.success || problems.length > 0) throw new NodeConfigError(`${file}: ${problems.join('; ')}`);
  const config = { ...checked.data, members: chooseInitialMembers(checked.data.members, known) };
  const ownToken = (role: AccessToken['role']): string => accessTokens.find((each) => each.role === role)?.token ?? '';
  const { enabled = false, planFile = null, operationLog } = config.faults ?? {};
  return {
    config,
    dataDir: at(config.dataDir),
    planFile: planFile === null ? null : at(planFile),
    operationLog: enabled && operationLog !== undefined ? at(operationLog) : null,
    tokens: { client: ownToken('client'), admin: ownToken('admin'), peer: ownToken('peer') },
    accessTokens,
    tls,
    ...(etcdTls !== null && { etcdTls }),
    ...(isLocal ? {} : { folder }),
    configuredMembers: checked.data.members,
    credentialFiles: files.versions,
    warnings: files.warnings,
  };
}

class ConfigFileReader {
  readonly warnings: string[] = [];
  readonly versions = new Map<string, string>();
  readonly #problems: string[] = [];
  readonly #openToOthers: string[] = [];
  readonly #anyOwner: boolean;

  constructor(anyOwner: boolean) {
    this.#anyOwner = anyOwner;
  }

  /** Files that other users may read come first, in one message with the command that corrects them. */
  problems(): readonly string[] {
    const open = this.#openToOthers;
    if (open.length === 0) return this.#problems;
    const command = `chmod 600 ${open.map(quoteForPosixShell).join(' ')}`;
    return [`${open.join(', ')} may be read by others; run \`${command}\``, ...this.#problems];
  }

  add(message: string): void {
    this.#problems.push(message);
  }

  /** Reads a text file that the configuration names. If it is unreadable, records the error and returns an empty text. */
  text(path: string): string {
    this.versions.set(path, versionOfFile(path));
    try {
      return editedText(readFileSync(path));
    } catch (error) {
      this.add(`cannot read ${path}: ${errorMessageOf(error)}`);
      return '';
    }
  }

  /** Reads a file with an access token or a private key; null if it is unusable. */
  secret(path: string): string | null {
    this.versions.set(path, versionOfFile(path));
    const found = readSecretFile(path, { anyOwner: this.#anyOwner });
    if (found.warning !== null) this.warnings.push(found.warning);
    if (found.problem === 'open-to-others') this.#openToOthers.push(path);
    else if (found.problem !== null) this.add(found.problem);
    return found.text;
  }

  /** The file is optional. It is watched while it is missing, too. */
  limitedTokens(path: string): readonly AccessToken[] {
    this.versions.set(path, versionOfFile(path));
    try {
      return existsSync(path) ? parseLimitedTokens(this.secret(path) ?? '') : [];
    } catch (error) {
      this.add(`${path} ${errorMessageOf(error)}`);
      return [];
    }
  }

  tokens(path: string, role: AccessToken['role']): readonly AccessToken[] {
    const text = this.secret(path);
    if (text === null) return [];
    try {
      return parseAccessTokens(text, role);
    } catch (error) {
      const problem = errorMessageOf(error);
      this.add(`${path} ${problem}; make a token with \`openssl rand -hex 32\``);
      return [];
    }
  }
}

type ResolvePath = (path: string) => string;

/** Reads the access tokens even if other parts of the configuration are invalid, so that all errors are found at once. */
function readTokens(value: unknown, at: ResolvePath, files: ConfigFileReader): readonly AccessToken[] {
  const named = NodeConfig.pick({ tokens: true }).strip().safeParse(value, { jitless: true });
  if (!named.success) return [];
  const { client, admin, peer } = named.data.tokens;
  const tokens = [...files.tokens(at(client), 'client'), ...files.tokens(at(admin), 'admin'), ...files.tokens(at(peer), 'peer')];
  const limited = resolve(dirname(at(client)), LIMITED_TOKEN_FILE);
  if (![client, admin, peer].map(at).includes(limited)) tokens.push(...files.limitedTokens(limited));
  if (new Set(tokens.map(({ token }) => token)).size < tokens.length) files.add('all tokens must differ');
  return tokens;
}

function readTls(value: unknown, at: ResolvePath, files: ConfigFileReader): LoadedNodeConfig['tls'] {
  const named = NodeConfig.pick({ tls: true }).strip().safeParse(value, { jitless: true });
  if (!named.success || named.data.tls === undefined) return null;
  const { certFile, keyFile, caFile } = named.data.tls;
  const cert = files.text(at(certFile));
  const key = files.secret(at(keyFile))?.trim() ?? '';
  if (cert !== '' && key !== '' && !belongTogether(cert, key)) files.add(`${at(keyFile)} is not the key of ${at(certFile)}`);
  return { cert, key, ca: files.text(at(caFile)) };
}

export function belongTogether(cert: string, key: string): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

function parseJson(file: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    const found = findJsonSyntaxProblem(text);
    throw new NodeConfigError(`${file} is not JSON: line ${found?.line}: ${found?.problem}.`);
  }
}

function readText(file: string): string {
  try {
    return editedText(readFileSync(file));
  } catch (error) {
    throw new NodeConfigError(`cannot read ${file}: ${errorMessageOf(error)}`);
  }
}
