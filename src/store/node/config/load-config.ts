import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { findJsonSyntaxProblem } from '../../../base/json-problem.ts';
import { credentialText, editedText } from '../../../base/text/edited-text.ts';
import { quoteForPosixShell } from '../../../base/text/quote.ts';
import type { AccessToken } from '../../net/handshake-authenticator.ts';
import { LIMITED_TOKEN_FILE, parseAccessTokens, parseLimitedTokens } from './access-tokens.ts';
import { NodeConfig } from './config.ts';
import { describeNodeConfigErrors } from './config-errors.ts';
import { expandVariables } from './config-variables.ts';
import {
  findJsonDamage,
  findPemDamage,
  IS_CUT_SHORT,
  IS_EMPTY,
  type PemKind,
} from './file-damage.ts';
import { chooseInitialMembers, describeManualEdit, readMembersFile } from './members-file.ts';
import { type CheckedSecretFile, readSecretFile, versionOfFile } from './secret-file.ts';

const LACKS_LINE_BREAK = 'does not end with a line break, so it may be cut short';

export class NodeConfigError extends Error {
  override readonly name = 'ConfigError';
}

export interface LoadedNodeConfig {
  readonly config: NodeConfig;
  readonly dataDir: string;
  readonly planFile: string | null;
  readonly operationLog: string | null;
  /**
   * The access tokens that this node itself sends to others: the first token of each token file.
   */
  readonly tokens: { readonly client: string; readonly admin: string; readonly peer: string };
  readonly accessTokens: readonly AccessToken[];
  readonly tls: { readonly cert: string; readonly key: string; readonly ca: string } | null;
  /** The files of `etcdApi.tls`; absent if it names none. */
  readonly etcdTls?: LoadedNodeConfig['tls'];
  /** Where the node writes members.json. Absent for a local cluster, which needs no such file. */
  readonly folder?: string;
  /**
   * `members` as written in the file. `config.members` has those with which the node starts, which
   * may be newer.
   */
  readonly configuredMembers?: NodeConfig['members'];
  /**
   * The paths of the tokens and certificates, each with its version from just before it was read.
   */
  readonly credentialFiles?: ReadonlyMap<string, string>;
  /**
   * Warnings about a valid but unsafe configuration, such as a secret file that a group can read.
   */
  readonly warnings?: readonly string[];
  /**
   * What is wrong with the TLS files that did not stop the loading: those of authorities, and those
   * that `inUse` stands in for.
   */
  readonly damagedFiles?: readonly string[];
  /** States of files that are valid, but may be the result of damage. */
  readonly doubts?: readonly string[];
}

interface LoadOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** For commands, which may run as another user than the node. */
  readonly anyOwner?: boolean;
  /**
   * For a reload: the keys and certificates that stay in use if their files are damaged or cannot
   * be read.
   */
  readonly inUse?: Pick<LoadedNodeConfig, 'etcdTls' | 'tls'>;
}

/**
 * Reads and checks a node's configuration and the secret files that it names. Throws a
 * NodeConfigError with all errors. It reads synchronously, because nothing else runs yet, and
 * loading Node's promise-based file system API would take longer than all these reads.
 */
export async function loadNodeConfig(
  file: string,
  { env = process.env, anyOwner = false, inUse }: LoadOptions = {},
): Promise<LoadedNodeConfig> {
  const folder = dirname(resolve(file));
  const at = (path: string): string => resolve(folder, path);
  const { value, problem } = expandVariables(parseJson(file, readText(file)), env);
  if (problem !== null) throw new NodeConfigError(`${file}: ${problem}`);

  // Checks the node's configuration. `jitless` stops Zod from generating code for the schema, which
  // pays off only from about the hundredth value on.
  const checked = NodeConfig.safeParse(value, { jitless: true });
  const files = new ConfigFileReader(anyOwner);
  const accessTokens = readTokens(value, at, files);
  const tls = readTls(value, at, files, inUse?.tls ?? null);
  const etcdTls = readTls(checked.data?.etcdApi, at, files, inUse?.etcdTls ?? null);

  // Whether the node belongs to a local cluster. It then needs no members.json, because its
  // node.json is rewritten whenever the members change.
  const isLocal = checked.success && checked.data.faults?.enabled === true;
  const known = isLocal ? null : readMembersFile(folder);
  const edited = checked.success ? describeManualEdit(checked.data.members, known) : null;
  const problems = [
    ...describeNodeConfigErrors(value, checked),
    ...(edited === null ? [] : [edited]),
    ...files.problems(),
  ];
  if (!checked.success || problems.length > 0) {
    throw new NodeConfigError(`${file}: ${problems.join('; ')}`);
  }

  const config = { ...checked.data, members: chooseInitialMembers(checked.data.members, known) };
  const ownToken = (role: AccessToken['role']): string =>
    accessTokens.find((each) => each.role === role)?.token ?? '';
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
    damagedFiles: files.damagedFiles,
    doubts: files.doubts,
  };
}

class ConfigFileReader {
  readonly warnings: string[] = [];
  readonly damagedFiles: string[] = [];
  readonly doubts: string[] = [];
  readonly versions = new Map<string, string>();
  readonly #problems: string[] = [];
  readonly #openToOthers: string[] = [];
  readonly #anyOwner: boolean;

  constructor(anyOwner: boolean) {
    this.#anyOwner = anyOwner;
  }

  /**
   * Files that other users may read come first, in one message with the command that corrects them.
   */
  problems(): readonly string[] {
    const open = this.#openToOthers;
    if (open.length === 0) return this.#problems;
    const command = `chmod 600 ${open.map(quoteForPosixShell).join(' ')}`;
    return [`${open.join(', ')} may be read by others; run \`${command}\``, ...this.#problems];
  }

  add(message: string): void {
    this.#problems.push(message);
  }

  /**
   * Reads a text file that the configuration names. If it is unreadable, records the error and
   * returns null.
   */
  text(path: string): string | null {
    this.versions.set(path, versionOfFile(path));
    try {
      return credentialText(readFileSync(path));
    } catch (error) {
      this.add(`cannot read ${path}: ${errorMessageOf(error)}`);
      return null;
    }
  }

  /**
   * Returns null if the file is unusable. If it `isReplaceable`, that is recorded in `damagedFiles`
   * instead of as a problem.
   */
  pem(path: string, kind: PemKind, isReplaceable: boolean): string | null {
    const known = this.#problems.length;
    const text =
      kind === 'certificate' ? this.text(path) : (this.secret(path).text?.trim() ?? null);
    const damage = text === null ? null : findPemDamage(text, kind);
    if (damage !== null) this.add(`${path} ${damage}`);
    if (isReplaceable) this.damagedFiles.push(...this.#problems.splice(known));
    return damage === null ? text : null;
  }

  /**
   * A single node works without an authority, and a bundle without its last one, so damage does not
   * prevent a start.
   */
  authorities(path: string): string {
    const text = this.text(path);
    const damage = text === null ? null : findPemDamage(text, 'certificate');
    if (damage !== null) this.damagedFiles.push(`${path} ${damage}`);
    return text ?? '';
  }

  /** Reads a file with an access token or a private key, and records what is wrong with it. */
  secret(path: string): CheckedSecretFile {
    this.versions.set(path, versionOfFile(path));
    const found = readSecretFile(path, { anyOwner: this.#anyOwner });
    if (found.warning !== null) this.warnings.push(found.warning);
    if (found.problem === 'open-to-others') this.#openToOthers.push(path);
    else if (found.problem !== null) this.add(found.problem);
    return found;
  }

  /** The file is optional. It is watched while it is missing, too. */
  limitedTokens(path: string): readonly AccessToken[] {
    this.versions.set(path, versionOfFile(path));
    if (!existsSync(path)) return [];

    const { endsWithinLine, text } = this.secret(path);
    if (text === '') this.doubts.push(`${path} ${IS_EMPTY}, so the node accepts no limited token`);

    // A line that is cut within a prefix is still valid, and grants more keys.
    if (endsWithinLine) this.doubts.push(`${path} ${LACKS_LINE_BREAK}`);
    try {
      return parseLimitedTokens(text ?? '');
    } catch (error) {
      this.add(
        `${path} ${errorMessageOf(error)}${endsWithinLine ? `; the file ${LACKS_LINE_BREAK}` : ''}`,
      );
      return [];
    }
  }

  tokens(path: string, role: AccessToken['role']): readonly AccessToken[] {
    const { text } = this.secret(path);
    if (text === null) return [];
    try {
      return parseAccessTokens(text, role);
    } catch (error) {
      const problem = text === '' ? `${IS_EMPTY}, so it holds no token` : errorMessageOf(error);
      this.add(
        `${path} ${problem}; copy that file from another member, or for a new cluster make a token with \`openssl rand -hex 32\``,
      );
      return [];
    }
  }
}

type ResolvePath = (path: string) => string;

/**
 * Reads the access tokens even if other parts of the configuration are invalid, so that all errors
 * are found at once.
 */
function readTokens(
  value: unknown,
  at: ResolvePath,
  files: ConfigFileReader,
): readonly AccessToken[] {
  const named = NodeConfig.pick({ tokens: true }).strip().safeParse(value, { jitless: true });
  if (!named.success) return [];

  const { client, admin, peer } = named.data.tokens;
  const tokens = [
    ...files.tokens(at(client), 'client'),
    ...files.tokens(at(admin), 'admin'),
    ...files.tokens(at(peer), 'peer'),
  ];

  const limited = resolve(dirname(at(client)), LIMITED_TOKEN_FILE);
  if (![client, admin, peer].map(at).includes(limited)) {
    tokens.push(...files.limitedTokens(limited));
  }

  if (new Set(tokens.map(({ token }) => token)).size < tokens.length) {
    files.add('all tokens must differ');
  }

  return tokens;
}

function readTls(
  value: unknown,
  at: ResolvePath,
  files: ConfigFileReader,
  inUse: LoadedNodeConfig['tls'],
): LoadedNodeConfig['tls'] {
  const named = NodeConfig.pick({ tls: true }).strip().safeParse(value, { jitless: true });
  if (!named.success || named.data.tls === undefined) return null;

  const { certFile, keyFile, caFile } = named.data.tls;
  const cert = files.pem(at(certFile), 'certificate', inUse !== null);
  const key = files.pem(at(keyFile), 'private key', inUse !== null);
  const ca =
    inUse === null
      ? files.authorities(at(caFile))
      : (files.pem(at(caFile), 'certificate', true) ?? inUse.ca);
  if (cert === null || key === null) return inUse && { ...inUse, ca };

  if (!belongTogether(cert, key)) files.add(`${at(keyFile)} is not the key of ${at(certFile)}`);
  return { cert, key, ca };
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
    const damage = findJsonDamage(text);
    if (damage === IS_EMPTY) throw new NodeConfigError(`${file} ${IS_EMPTY}.`);
    const found = findJsonSyntaxProblem(text);
    const cause =
      damage === IS_CUT_SHORT ? ` The file ${IS_CUT_SHORT}, or lacks a closing brace.` : '';
    throw new NodeConfigError(
      `${file} is not JSON: line ${found?.line}: ${found?.problem}.${cause}`,
    );
  }
}

function readText(file: string): string {
  try {
    return editedText(readFileSync(file));
  } catch (error) {
    throw new NodeConfigError(`cannot read ${file}: ${errorMessageOf(error)}`);
  }
}
