/**
 * The unit of a node, and the script that installs it with the node's files. Both are written into
 * each node's folder.
 */
import { isExecutable, locatePackageFile } from '../../base/package-files.ts';
import { quoteForScript } from '../../base/text/quote.ts';
import {
  CONFIG_DIR,
  DATA_DIR,
  type DeploymentFile,
  type DeploymentPlan,
  EXECUTABLE_FILE,
  OPEN_FILES,
} from '../../cluster/platform/layout.ts';
import { INSTALL_SCRIPT, NODE_ARGUMENTS } from './install-script.ts';

export function systemdFiles({ configs }: DeploymentPlan): readonly DeploymentFile[] {
  return configs.flatMap(({ id }) => [
    { path: `${id}/raftkv.service`, text: unit(), isEditable: true },
    { path: `${id}/install.sh`, text: INSTALL_SCRIPT, isEditable: false },
  ]);
}

function unit(): string {
  // The operator's own executable may lie in a home folder, and a service must not run a copy that
  // was left at that path.
  const paths = isExecutable()
    ? [EXECUTABLE_FILE]
    : [process.execPath, locatePackageFile('bin/raftkv-tui.js')];
  const program = paths.map((path) => quoteForScript(path).replaceAll('%', '%%')).join(' ');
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
# Half of the threads may look up names, so up to four silent names delay no other.
Environment=UV_THREADPOOL_SIZE=10
ExecStart=${program} ${NODE_ARGUMENTS}
ExecReload=/bin/kill -HUP $MAINPID
# A large store takes minutes to load.
TimeoutStartSec=15min
# A SIGTERM that does not come from systemctl ends the node with code 0.
Restart=always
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
