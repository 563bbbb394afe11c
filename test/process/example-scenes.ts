/**
 * What the examples of `--help`, and the loose lines of the manual, take for granted. A scene is
 * one shell with its clusters and files. A line belongs to the first step, of all scenes, whose
 * pattern matches it. The steps of a scene run in order. `$PORT1` to `$PORT9` are free ports, and
 * `$REPOSITORY` is this clone.
 */

export interface Step {
  /** Is tested against the line without the name of the program. */
  readonly lines: RegExp;
  /** Shell code that runs once, before the first of these lines. */
  readonly before?: string;
  /** Shell code that runs before each of them. */
  readonly beforeEach?: string;
}

export interface Scene {
  readonly name: string;
  readonly needsEtcd?: boolean;
  /** Too costly for CI. It runs with ALL_EXAMPLES=1, which is a step of each release. */
  readonly isCostly?: boolean;
  readonly steps: readonly Step[];
}

const retry = (line: string): string =>
  `for attempt in $(seq 300); do { ${line}; } && break; sleep 0.2; done`;

const makeLeader = (id: string, flags = ''): string =>
  retry(`raftkv-tui transfer ${id} ${flags}; raftkv-tui status ${flags} | grep '${id} leads'`);

const ETCD: Scene = {
  name: 'etcd',
  needsEtcd: true,
  steps: [
    { lines: /^start .*--engine etcd/ },
    {
      lines: /^(defragment|disarm)|^attach --engine etcd|^(?!cluster ).*--endpoints host/,
      before: `
        raftkv-tui rm --cluster real --force
        raftkv-tui start 3 --engine etcd --etcd-no-login --cluster real --detach
        raftkv-tui config cluster real
        set -- $(raftkv-tui nodes --json | grep -o '127.0.0.1:[0-9]*')
        export ETCD1=$1 ETCD2=$2 ETCDCTL_ENDPOINTS=$1
        raftkv-tui put app/port 8080
        raftkv-tui backup store.backup`,
    },
    {
      lines: /^attach host1:2379 --user/,
      before: `
        echo secret | tee root.txt >FILE
        login() { etcdctl "$@" user add root:secret && etcdctl "$@" user grant-role root root && etcdctl "$@" auth enable; }
        login`,
    },
    {
      lines: /^(attach |cluster add .*)\S*host1:2379 --cacert ca.crt --cert/,
      before: `
        raftkv-tui stop
        raftkv-tui init --node client=127.0.0.1:$PORT1 --out tls
        cp tls/ca.crt . && cp tls/client/node.crt client.crt && cp tls/client/node.key client.key
        export ETCD1=127.0.0.1:$PORT1 ETCDCTL_ENDPOINTS=https://127.0.0.1:$PORT1
        peer=http://127.0.0.1:$PORT2
        etcd --data-dir tls/data --cert-file client.crt --key-file client.key --listen-peer-urls $peer \\
          --initial-advertise-peer-urls $peer --initial-cluster default=$peer \\
          --listen-client-urls $ETCDCTL_ENDPOINTS --advertise-client-urls $ETCDCTL_ENDPOINTS >etcd.log 2>&1 &
        etcdctl --cacert ca.crt --dial-timeout 20s --command-timeout 20s put ready 1`,
    },
    { lines: /^attach \S*host1:2379 --cacert ca.crt --user/, before: 'login --cacert ca.crt' },
  ],
};

const startNode = (id: string): string =>
  `raftkv-tui node --config prod/${id}/node.json >${id}.log 2>&1 &`;

const MACHINES: Scene = {
  name: "an operator's folder",
  steps: [
    { lines: /^init /, beforeEach: 'rm -rf prod kv' },
    {
      lines: /^node /,
      before: 'raftkv-tui init --node n1=127.0.0.1:$PORT3 --out one',
      beforeEach: 'rm -rf n1 && cp -r one/n1 .',
    },
    {
      lines: /^(renew|env|certificate) .*\.\/prod/,
      before: 'raftkv-tui init --node n1=127.0.0.1:$PORT1 --etcd-api --etcd-port $PORT5 --out prod',
    },
    {
      lines: /^(sync|backup|recover|restore) .*\.\/prod|^attach wss:|^cluster (?!.*2379)/,
      before: `
        rm -r prod && raftkv-tui init --node n1=127.0.0.1:$PORT1 --node n2=127.0.0.1:$PORT2 --out prod
        ${startNode('n1')}
        ${startNode('n2')}
        cp prod/client.token prod/ca.crt .
        ${retry('grep -q serving n1.log && grep -q serving n2.log')}
        raftkv-tui put ready 1 --deadline 30s --cluster ./prod
        raftkv-tui backup monday.backup --cluster ./prod`,
    },
    { lines: /^(export|del|import) .*\.\/prod/ },
    { lines: /^refill .*\.\/prod/, before: makeLeader('n2', '--cluster ./prod') },
    { lines: /^member .*\.\/prod/ },
    {
      lines: /^(inspect|recover) \/(var|etc)\//,
      before: `
        kill $(jobs -p) && wait
        mkdir -p etc var/lib && cp -r prod/n1 etc/raftkv && cp -r prod/n1 var/lib/raftkv`,
    },
  ],
};

const KEYS = String.raw`
  printf '%s\n' 'put user:42 ann' 'put users/1/mail ann@example.org' 'put config/mail smtp' 'put staging/a 1' 'put session:7 ann' \
    'put log:2024 a' 'put lock free' 'put stock 3' | raftkv-tui sh`;

const ONE_NODE: Scene = {
  name: 'keys and files',
  steps: [
    {
      lines: /^(put|get|history|watch|range|keys|search|usage|lease|export|sh|bench)\b/,
      before: `
        raftkv-tui start 1 --detach
        echo 'put a 1' >lines.txt
        seq 1300 | sed 's/.*/{"key":"city:&","value":"&"}/' >cities.ndjson
        ${KEYS}
        raftkv-tui import cities.ndjson`,
    },
    {
      lines: /^copy .*--from-cluster staging/,
      before: `
        raftkv-tui start 1 --detach --cluster staging
        raftkv-tui txn 'put app/DB_HOST db.staging' 'put app/POOL 20' --cluster staging`,
    },
    { lines: /^(copy|txn 'value|txn 'put|cas lock free)/ },
    // A line must exit with 0, so nothing may differ.
    { lines: /^diff /, before: 'raftkv-tui put user:42 ann && raftkv-tui put user:42 ann' },
    { lines: /^rename /, before: 'raftkv-tui del user:142 && raftkv-tui del --prefix production/' },
    { lines: /^del user/, beforeEach: 'raftkv-tui put user:42 ann' },
    { lines: /^del /, before: 'raftkv-tui put session:8 bo' },
    { lines: /^revert / },
    { lines: /^(cas|txn) /, beforeEach: 'raftkv-tui put lock free && raftkv-tui del lock' },
    {
      lines: /^lock |^claim scheduler http/,
      before: String.raw`
        for script in write-report.sh backup.sh start-server.sh scheduler ../bin/make; do
          printf '#!/bin/sh\n' >$script && chmod +x $script
        done`,
    },
    {
      lines: /^(claim|locks)\b/,
      before: `
        raftkv-tui claim scheduler web1 >holder.log 2>&1 &
        raftkv-tui lock reports >>holder.log 2>&1 &
        ${retry('[ $(wc -l <holder.log) -ge 2 ]')}`,
    },
    {
      lines: /^import /,
      before: String.raw`
        echo 'PORT=8080' >.env
        echo 'db: {host: a}' >app.yaml
        printf 'port: 8080\n---\nport: 80\n' >application.yml
        printf 'Report\nkey,value\na,1\n' >report.csv
        printf 'a\t1\n' >data.tsv
        printf 'id,name\n42,Ann\n' >people.csv
        head -1 cities.ndjson | gzip >dump.ndjson.gz`,
    },
    { lines: /^compact\b/ },
  ],
};

const HEAL = "raftkv-tui sh -c heal -c 'put ready 1 --deadline 30s'";
const SETTLE = `${HEAL} && raftkv-tui can-stop n1,n2 --wait 1m`;

const FIVE_NODES: Scene = {
  name: 'a local cluster',
  isCostly: true,
  steps: [
    { lines: /^start 3 --etcd-api/ },
    { lines: /^env\b|^certificate |^token / },
    {
      lines: /^start\b/,
      before: `
        raftkv-tui rm --yes
        raftkv-tui start 5 --detach --operation-log
        raftkv-tui start 3 --detach --cluster demo`,
    },
    {
      lines: /^(status|nodes|clients|doctor|why|can-stop|ls|elect|transfer|attach|backup)\b/,
      before: `
        export N1_URL=$(raftkv-tui nodes --json | grep -o 'ws://[0-9.:]*' | head -1)
        cp $RAFTKV_HOME/default/client.token .`,
    },
    {
      lines: /^replay /,
      before: `
        raftkv-tui stop --cluster demo
        mv raftkv-default-*.ndjson split-vote.ndjson
        cp split-vote.ndjson raftkv-default-2026-01-02T12-04-31.ndjson`,
    },
    { lines: /^fault (resume|undo|heal \d)/, beforeEach: 'raftkv-tui fault pause n3' },
    { lines: /^fault rot /, beforeEach: SETTLE },
    { lines: /^fault (link|cut) leader /, beforeEach: `${HEAL}\n${makeLeader('n1')}` },
    {
      lines: /^fault (kill|pause|power-loss|restart|stall|disk|partition)\b|^fault .*leader/,
      beforeEach: HEAL,
    },
    { lines: /^fault /, before: HEAL },
    { lines: /^(refill|trust) /, before: `${SETTLE}\n${makeLeader('n1')}` },
    { lines: /^member\b/, before: SETTLE },
    { lines: /^stop\b/ },
    {
      lines: /^inspect /,
      before: `
        mkdir -p ~/.local/share/raftkv-tui/default
        cp -a $RAFTKV_HOME/default/n1-removed ~/.local/share/raftkv-tui/default/n1`,
    },
    { lines: /^recover /, beforeEach: 'rm -rf $RAFTKV_HOME/demo/n[23]/data/*' },
    {
      lines: /^separate /,
      before:
        'mkdir -p backup && cp -a $RAFTKV_HOME backup/raftkv-tui && cp -a $RAFTKV_HOME/demo $RAFTKV_HOME/copy',
    },
    { lines: /^restore / },
    {
      lines: /^rm /,
      beforeEach: 'test -e $RAFTKV_HOME/demo || cp -a backup/raftkv-tui/demo $RAFTKV_HOME',
    },
  ],
};

const LESSONS: Scene = {
  name: 'lessons and proofs',
  isCostly: true,
  steps: [
    {
      lines: /^(learn|debug|scenario)\b/,
      before:
        'mkdir scenarios && cp $REPOSITORY/scenarios/single-node.txt scenarios && cp scenarios/single-node.txt saved.txt',
    },
    {
      lines: /^explore /,
      // These stand for the reader's programs. `go` makes three writes, and the others one. None
      // minds a fault.
      before: String.raw`
        echo '#!/bin/sh
        [ "$1" = test ] && count=3 || count=1
        for write in $(seq $count); do
          curl -s --noproxy "*" -m 0.5 "${'$'}{ETCDCTL_ENDPOINTS:?}/v3/kv/put" -d "{\"key\": \"YQ==\"}" || true
        done
        touch "$RAFTKV_HOME/served"' >../bin/go
        echo 'until test -e "$RAFTKV_HOME/served"; do sleep 0.1; done' >drive
        chmod +x drive ../bin/go && ln -s go ../bin/python3`,
    },
    { lines: /^(simulate|torture)\b/ },
  ],
};

const NO_CLUSTER: Scene = {
  name: 'histories and preferences',
  steps: [
    {
      lines: /^check /,
      before: `echo '{"process":"c1","call":1,"return":2,"op":"put","key":"x","value":"1","outcome":"ok"}' >history.ndjson`,
    },
    { lines: /^(config|completion|reset|unpack)\b/, before: 'mkdir -p ~/.config/fish/completions' },
  ],
};

export const SCENES: readonly Scene[] = [ETCD, MACHINES, ONE_NODE, FIVE_NODES, LESSONS, NO_CLUSTER];
