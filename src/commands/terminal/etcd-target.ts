/**
 * Selects an etcd cluster and its login. Options take precedence over etcdctl's environment
 * variables.
 */
import { readFile } from 'node:fs/promises';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { InvalidTextError } from '../../base/text/decoding.ts';
import { credentialText, editedText } from '../../base/text/edited-text.ts';
import { splitTypedList } from '../../base/text/typed-list.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { EtcdCredentials } from '../../drivers/etcd/transport/transport.ts';

/** Login options that only etcd clusters take; null for each that was not given. */
export interface EtcdLoginOptions {
  readonly certFile: string | null;
  readonly keyFile: string | null;
  /** User of the etcd cluster: `NAME`, or `NAME:PASSWORD` as etcdctl has it. */
  readonly user: string | null;
  readonly passwordFile: string | null;
  readonly skipsVerification?: boolean;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** etcd uses `http://` and `https://` URLs. This store uses `ws://` and `wss://`. */
export const isEtcdUrl = (url: string): boolean => /^https?:\/\//.test(url);

const HOST_AND_PORT = /^(?:[\w.-]+|\[[\da-f:.]+\]):\d+(?:[, ]|$)/i;

export const isClusterUrl = (word: string): boolean =>
  /^(?:wss?|https?):\/\//.test(word) || HOST_AND_PORT.test(word);

/**
 * Splits words into the URLs of nodes. One word may hold several, separated by commas, as in
 * `$ETCDCTL_ENDPOINTS`.
 */
export function parseUrlList(words: readonly string[]): readonly string[] {
  return words.flatMap(splitTypedList).filter((url) => url !== '');
}

/** The endpoints that etcdctl would use without flags. */
export function readEtcdEndpoints(env: Environment): readonly string[] {
  return parseUrlList([env['ETCDCTL_ENDPOINTS'] || '127.0.0.1:2379']);
}

export function skipsTlsVerification(
  options: EtcdLoginOptions | undefined,
  env: Environment,
): boolean {
  return (
    options?.skipsVerification === true ||
    /^(?:1|t|true)$/i.test(env['ETCDCTL_INSECURE_SKIP_TLS_VERIFY'] ?? '')
  );
}

/**
 * Completes `host:port` as etcdctl does: with TLS if an option for TLS is given. Throws a
 * UsageError for an unusable URL.
 */
export function completeEtcdUrls(
  urls: readonly string[],
  { caFile, etcd }: { readonly caFile: string | null; readonly etcd?: EtcdLoginOptions },
  env: Environment,
): readonly string[] {
  const hasTls =
    Boolean(caFile ?? etcd?.certFile ?? (env['ETCDCTL_CACERT'] || env['ETCDCTL_CERT'])) ||
    skipsTlsVerification(etcd, env);

  return urls.map((given) => {
    if (/^wss?:/.test(given)) return given;
    // The URL is not quoted, since it holds a password.
    if (given.includes('@')) {
      throw new UsageError('an etcd URL cannot contain a user or password', {
        next: 'give --user NAME --password-file FILE',
      });
    }

    const url = HOST_AND_PORT.test(given) ? `${hasTls ? 'https' : 'http'}://${given}` : given;
    if (isEtcdUrl(url) && URL.canParse(url)) return url;

    throw new UsageError(`${given} is not an endpoint`, {
      next: 'write HOST:PORT, http://HOST:PORT or https://HOST:PORT',
    });
  });
}

export async function readEtcdCredentials(
  options: EtcdLoginOptions | undefined,
  caFile: string | null,
  env: Environment,
): Promise<EtcdCredentials> {
  const [user = null, password = null] = splitUser(options?.user ?? env['ETCDCTL_USER'] ?? null);
  const [ca, cert, key] = await Promise.all([
    readPem(caFile ?? env['ETCDCTL_CACERT'] ?? null, '--ca'),
    readPem(options?.certFile ?? env['ETCDCTL_CERT'] ?? null, '--cert'),
    readPem(options?.keyFile ?? env['ETCDCTL_KEY'] ?? null, '--key'),
  ]);
  if ((cert === null) !== (key === null)) {
    throw new UsageError(
      `${cert === null ? '--key' : '--cert'} needs ${cert === null ? '--cert' : '--key'}`,
      {
        next: 'a client certificate needs both files: --cert FILE --key FILE',
      },
    );
  }

  const secret =
    password ??
    (await readPassword(options?.passwordFile ?? null)) ??
    env['ETCDCTL_PASSWORD'] ??
    null;
  if (user !== null && secret === null) {
    throw new UsageError(`the password of ${user} is missing`, {
      next: 'give --password-file FILE, or set ETCDCTL_PASSWORD',
    });
  }

  return {
    ca,
    cert,
    key,
    user,
    password: secret,
    ...(skipsTlsVerification(options, env) && { skipsVerification: true }),
  };
}

function splitUser(text: string | null): readonly [string | null, string | null] {
  if (text === null || text === '') return [null, null];
  const colon = text.indexOf(':');
  return colon < 0 ? [text, null] : [text.slice(0, colon), text.slice(colon + 1)];
}

async function readPem(path: string | null, option: string): Promise<string | null> {
  if (path === null || path === '') return null;
  const text = await readText(path, option, credentialText);
  if (text.includes('-----BEGIN ')) return text;
  throw new UsageError(`${path} is not a PEM file`, {
    next: `${option} takes a file with -----BEGIN …-----`,
  });
}

async function readPassword(path: string | null): Promise<string | null> {
  if (path === null) return null;
  const text = await readText(path, '--password-file', (bytes) =>
    editedText(bytes, { keepSpaces: true }),
  );
  return text.replace(/\n$/, '');
}

async function readText(
  path: string,
  option: string,
  decode: (bytes: Uint8Array) => string,
): Promise<string> {
  try {
    return decode(await readFile(path));
  } catch (error) {
    throw new UsageError(
      `${option}: ${error instanceof InvalidTextError ? `${path}: ` : ''}${errorMessageOf(error)}`,
      { next: `${option} FILE` },
    );
  }
}
