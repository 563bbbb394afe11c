/** The unit of a node, and the script that installs it with the node's files. Both are written into each node's folder. */
import { fileURLToPath } from 'node:url';
import { packageFileUrl } from '../../../base/package-files.ts';
import { quoteForPosixShell } from '../../../base/text/quote.ts';
import { CONFIG_DIR, DATA_DIR, type DeploymentFile, type DeploymentPlan, OPEN_FILES, REWRITTEN, UNIT_FILE } from './layout.ts';

const ARGUMENTS = `node --config ${CONFIG_DIR}/node.json`;

export function systemdFiles({ configs }: DeploymentPlan): readonly DeploymentFile[] {
  return configs.flatMap(({ id }) => [
    { path: `${id}/raftkv.service`, text: unit(), isEditable: true },
    { path: `${id}/install.sh`, text: INSTALL_SCRIPT, isEditable: false },
  ]);
}

function unit(): string {
  const paths = [process.execPath, fileURLToPath(packageFileUrl('bin/raftkv-tui.js'))];
  const program = paths.map((path) => quoteForPosixShell(path).replaceAll('%', '%%')).join(' ');
  return `[Unit]
Description=raftkv-tui node
Wants=network-online.target
After=network-online.target
# A node that starts without its volume takes the empty folder for a lost disk.
RequiresMountsFor=${DATA_DIR}
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
User=raftkv
Group=raftkv
Environment=NODE_ENV=production
ExecStart=${program} ${ARGUMENTS}
ExecReload=/bin/kill -HUP $MAINPID
# A large store takes minutes to load.
TimeoutStartSec=15min
Restart=on-failure
RestartSec=2
# A wrong configuration does not fix itself.
RestartPreventExitStatus=78
LimitNOFILE=${OPEN_FILES}
SyslogIdentifier=raftkv
StateDirectory=raftkv
StateDirectoryMode=0700
# The node keeps members.json beside node.json, where it outlives a lost data volume.
ReadWritePaths=${CONFIG_DIR}
ProtectSystem=strict
ProtectHome=read-only
NoNewPrivileges=yes

[Install]
WantedBy=multi-user.target
`;
}

const INSTALL_SCRIPT = `#!/bin/sh
# Installs the node of this folder as the service raftkv, or updates its files. It never replaces data. Run it as root.
${REWRITTEN}
set -eu
cd "$(dirname "$0")"
fail() { echo "$*" >&2; exit 1; }
[ "$(id -u)" = 0 ] || fail "Run this script as root: sudo sh $0"

id raftkv >/dev/null 2>&1 || useradd --system --user-group --home-dir /nonexistent --shell /usr/sbin/nologin raftkv
can_run() { (cd / && setpriv --reuid raftkv --regid raftkv --init-groups env -i "$1" "$2" --version) >/dev/null 2>&1; }

# The unit names the Node and the program that wrote it. If this machine has them elsewhere, the installed unit names those.
unit=$(cat raftkv.service)
eval "set -- $(sed -n 's/^ExecStart=//p' raftkv.service)"
if ! can_run "$1" "$2"; then
  set -- "$(command -v node)" "$(command -v raftkv-tui)"
  can_run "$1" "$2" || fail "The user raftkv cannot run raftkv-tui. Install it and Node 22.12 or newer for all users."
  unit=$(sed "s|^ExecStart=.*|ExecStart=$1 $2 ${ARGUMENTS}|" raftkv.service)
fi

identity() { "$1" -p 'const { id, clusterId } = require(process.argv[1]); id + " of the cluster " + clusterId' "$2"; }
new=$(identity "$1" ./node.json)
# A damaged node.json is replaced. The node itself refuses the data of another node.
old=$(identity "$1" ${CONFIG_DIR}/node.json 2>/dev/null) || old=$new
[ "$old" = "$new" ] ||
  fail "Nothing was changed: this machine has $old, not $new. To replace it, stop the service, and move ${CONFIG_DIR} and ${DATA_DIR} aside."

is_changed=false
# The order of the fields does not matter.
"$1" -e 'assert.deepStrictEqual(require("./node.json"), require("${CONFIG_DIR}/node.json"))' 2>/dev/null || is_changed=true
printf '%s\\n' "$unit" | cmp -s - ${UNIT_FILE} || is_changed=true
install -d -o raftkv -g raftkv -m 700 ${CONFIG_DIR}
for file in *.json *.token *.crt *.key; do
  cmp -s "$file" "${CONFIG_DIR}/$file" || install -o raftkv -g raftkv -m 600 "$file" ${CONFIG_DIR}/
done

# Only the folders of a restored cluster bring data.
if [ -n "$(ls -A data 2>/dev/null)" ] && [ ! -e ${DATA_DIR} ]; then
  rm -rf ${DATA_DIR}.new
  mkdir -p "$(dirname ${DATA_DIR})"
  cp -R data ${DATA_DIR}.new
  chown -R raftkv:raftkv ${DATA_DIR}.new
  chmod -R go= ${DATA_DIR}.new
  sync -f ${DATA_DIR}.new
  mv ${DATA_DIR}.new ${DATA_DIR}
fi

(umask 022 && printf '%s\\n' "$unit" >${UNIT_FILE})
systemctl daemon-reload
if ! systemctl is-active --quiet raftkv; then
  systemctl enable --quiet --now raftkv
  echo "Started $new."
elif $is_changed; then
  echo "Updated $new. Its settings apply after: sudo systemctl restart raftkv"
else
  echo "Updated $new."
fi
`;
