/** The flags that are valid before and after every command. */
import { resolve } from 'node:path';
import type { TypedFlags } from '../base/text/advised-line.ts';
import { UsageError } from '../base/usage-error.ts';
import { OUTPUT_FORMATS } from '../commands/command.ts';
import { type Flags, flag, type GivenFlag, listFlags } from '../commands/flag.ts';

export const COMMON_FLAGS = {
  home: flag.file(
    'the folder that holds local clusters (default: $RAFTKV_HOME, or your data folder)',
    'dir',
  ),
  cluster: flag.text(
    'the name of a cluster, or a folder created by init, such as ./prod (default: default)',
    'name',
  ),
  url: flag.list(
    'the URL of a node in a remote cluster: ws:// for this store, http:// for etcd; may be repeated',
    'url',
  ),
  tokenFile: flag.file('the token for --url'),
  ca: flag.file('the trusted certificate authorities for wss:// and https:// URLs'),
  json: flag.switch(
    'print results and errors as JSON; an error is {"error":{kind,outcome,message,next}}',
  ),
  writeOut: {
    ...flag.choice('the output format; json is the same as --json', OUTPUT_FORMATS),
    short: 'w',
  },
  noColor: flag.switch('do not use colours (same as NO_COLOR)'),
  quiet: flag.switch('do not show progress on standard error'),
  yes: flag.switch('do not ask for confirmation'),
};

export const ETCD_FLAGS = {
  endpoints: flag.list(
    'etcd members, as for etcdctl: HOST:PORT or URLs, separated by commas',
    'list',
  ),
  engine: flag.choice('use the cluster in $ETCDCTL_ENDPOINTS (etcd only)', ['etcd']),
  cacert: flag.file('same as --ca (default for etcd: $ETCDCTL_CACERT)'),
  cert: flag.file('the client certificate (etcd only; default: $ETCDCTL_CERT)'),
  key: flag.file("the client certificate's key (etcd only; default: $ETCDCTL_KEY)"),
  user: flag.text('the user name (etcd only; default: $ETCDCTL_USER)', 'name'),
  passwordFile: flag.file(
    "the file with the user's password (etcd only; default: $ETCDCTL_PASSWORD)",
  ),
  insecureSkipTlsVerify: flag.switch(
    'accept any server certificate, which is unsafe (etcd only; default: $ETCDCTL_INSECURE_SKIP_TLS_VERIFY)',
  ),
};

export const GLOBAL_FLAGS = { ...COMMON_FLAGS, ...ETCD_FLAGS };

/** The flags that only a cluster with an address takes. */
export const REMOTE_KEYS: readonly string[] = [
  'url',
  'tokenFile',
  'ca',
  ...Object.keys(ETCD_FLAGS),
];

const { cluster, home, url, tokenFile, ca } = COMMON_FLAGS;
const SELECTING_FLAGS = listFlags({ cluster, home, url, tokenFile, ca, ...ETCD_FLAGS });

/**
 * The typed flags without which an advised line would work on another cluster. A command's `own`
 * flags hide global ones.
 */
export function typedClusterFlags(given: readonly GivenFlag[], own: Flags = {}): TypedFlags {
  const entries = SELECTING_FLAGS.filter(({ key }) => !(key in own)).flatMap(
    ({ key, kind, name }) => {
      const texts = given
        .filter((each) => each.key === key)
        .map((each) => (key === 'home' ? resolve(each.text) : printableValueOf(each)));
      return texts.length === 0 ? [] : [[name, kind === null || texts] as const];
    },
  );
  return Object.fromEntries(entries);
}

/** An empty variable in a script must not select the default cluster. */
export function assertSelectionNotEmpty(given: readonly GivenFlag[], own: Flags = {}): void {
  const empty = SELECTING_FLAGS.find(
    ({ key, kind }) =>
      kind !== null &&
      !(key in own) &&
      given.some((each) => each.key === key && /^[\s,]*$/.test(each.text)),
  );
  if (empty === undefined) return;
  throw new UsageError(`--${empty.name} is empty`, {
    next: 'give it a value, or leave the flag out',
  });
}

/** The password of `--user NAME:PASSWORD` is never printed. */
export const printableValueOf = ({ key, text }: GivenFlag): string =>
  key === 'user' ? text.replace(/:.*/s, '') : text;
