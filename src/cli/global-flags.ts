/** The flags that are valid before and after every command. */
import { OUTPUT_FORMATS } from '../ops/commands/command.ts';
import { flag } from '../ops/commands/flag.ts';

export const GLOBAL_FLAGS = {
  home: flag.file('the folder of the clusters (default: $RAFTKV_HOME, or your data folder)', 'dir'),
  cluster: flag.text('the name of the cluster, or the folder that init has written, like ./prod (default: default)', 'name'),
  url: flag.list(
    'a cluster on other machines, by the url of a node: ws:// is this store, http:// is etcd; may be repeated',
    'url',
  ),
  endpoints: flag.list('members of etcd, as for etcdctl: host:port or urls, separated by commas', 'list'),
  engine: flag.choice('use the cluster in $ETCDCTL_ENDPOINTS', ['etcd']),
  tokenFile: flag.file('the token for --url'),
  ca: flag.file('the trusted certificate authorities for wss:// and https:// urls'),
  cacert: flag.file('the same as --ca (for etcd, default: $ETCDCTL_CACERT)'),
  cert: flag.file('a client certificate for etcd (default: $ETCDCTL_CERT)'),
  key: flag.file('its key (default: $ETCDCTL_KEY)'),
  user: flag.text('a user of etcd (default: $ETCDCTL_USER)', 'name'),
  passwordFile: flag.file('the password of that user (default: $ETCDCTL_PASSWORD)'),
  insecureSkipTlsVerify: flag.switch('accept any certificate of etcd; unsafe (default: $ETCDCTL_INSECURE_SKIP_TLS_VERIFY)'),
  json: flag.switch('machine-readable standard output, errors too: {"error":{kind,outcome,message,next}}'),
  writeOut: { ...flag.choice('the output format; json is the same as --json', OUTPUT_FORMATS), short: 'w' },
  noColor: flag.switch('no colours (as with NO_COLOR)'),
  quiet: flag.switch('no progress on standard error'),
  yes: flag.switch('do not ask for confirmation'),
};
