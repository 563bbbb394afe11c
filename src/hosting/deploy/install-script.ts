/**
 * install.sh, which installs a node as a service. The program on the machine may be an older
 * release than the one that wrote it.
 */
import {
  CONFIG_DIR,
  DATA_DIR,
  EXECUTABLE_FILE,
  REWRITTEN,
  STATE_DIR,
  UNIT_FILE,
} from '../../cluster/platform/layout.ts';
import { SYSTEMD } from '../../cluster/platform/platform-commands.ts';

export const NODE_ARGUMENTS = `node --config ${CONFIG_DIR}/node.json`;

export const INSTALL_SCRIPT = `#!/bin/sh
# Installs the node of this folder as the service raftkv, or updates its files. It never replaces data. Run it as root.
${REWRITTEN}
set -eu
cd "$(dirname "$0")"
fail() { echo "$*" >&2; exit 1; }
[ "$(id -u)" = 0 ] || fail "Run this script as root: sudo sh $0"

id raftkv >/dev/null 2>&1 || useradd --system --user-group --home-dir /nonexistent --shell /usr/sbin/nologin raftkv
as_raftkv() { (cd / && setpriv --reuid raftkv --regid raftkv --init-groups env -i "$@"); }
can_run() { as_raftkv "$1" "$2" --version >/dev/null 2>&1; }
is_executable() { as_raftkv "$1" install-step is-executable >/dev/null 2>&1; }

# From here on, "$@" starts the program: either the executable, or Node and the program's script.
# The unit names those that wrote it. If this machine has others, the installed unit names those.
unit=$(cat raftkv.service)
eval "set -- $(sed -n 's/^ExecStart=//p' raftkv.service)"
if [ "$2" = node ] && is_executable "$1"; then
  set -- "$1"
elif [ "$2" != node ] && can_run "$1" "$2"; then
  set -- "$1" "$2"
else
  set -- "$(command -v node)" "$(command -v raftkv-tui)"
  if is_executable "$2"; then
    set -- "$2"
  elif ! can_run "$1" "$2"; then
    # The PATH of sudo may lack this folder.
    set -- ${EXECUTABLE_FILE}
    is_executable "$1" ||
      fail "The user raftkv cannot run raftkv-tui. Install the executable for this machine's processor as $1, or the package and Node 26 or newer for all users."
  fi
  unit=$(sed "s|^ExecStart=.*|ExecStart=$* ${NODE_ARGUMENTS}|" raftkv.service)
fi
runner=$1
script=\${2-}
step() { "$runner" \${script:+"$script"} install-step "$@"; }

new=$(step identity ./node.json)
# A damaged node.json is replaced. The node itself refuses the data of another node.
old=$(step identity ${CONFIG_DIR}/node.json 2>/dev/null) || old=$new
[ "$old" = "$new" ] ||
  fail "Nothing was changed: this machine has $old, not $new. To replace it, stop the service, and move ${CONFIG_DIR} and ${DATA_DIR} aside."
systemctl is-active --quiet raftkv && was_running=true || was_running=false

# Only the folders of a restored cluster bring data.
restored_index=0
if [ -n "$(ls -A data 2>/dev/null)" ]; then
  found=$("$@" inspect data --json) || fail "Nothing was changed: $PWD/data is damaged. Copy the folder again."
  restored_index=$(step last-index "$found")
  # The service would mount the volume over the copy.
  for dir in ${STATE_DIR} ${DATA_DIR}; do
    if findmnt --fstab --mountpoint $dir >/dev/null 2>&1 && ! mountpoint -q $dir; then
      fail "Nothing was changed: /etc/fstab has a volume for $dir, which is not mounted. First run: sudo mount $dir"
    fi
  done
fi

is_changed=false
# The order of the fields does not matter.
step same-config ${CONFIG_DIR}/node.json 2>/dev/null ||
  is_changed=true
printf '%s\\n' "$unit" | cmp -s - ${UNIT_FILE} || is_changed=true
install -d -o raftkv -g raftkv -m 700 ${CONFIG_DIR}
# An interrupted run may have installed new settings without saying that they need a restart.
unreported=${CONFIG_DIR}/.changed
if [ -e $unreported ]; then is_changed=true; elif $is_changed; then install -T -m 600 /dev/null $unreported; fi

# The copy is made inside the data folder, which may be a mount point. It is renamed to .ready once it is whole.
ready=${DATA_DIR}/.ready
if [ "$restored_index" != 0 ] && ! $was_running && [ -z "$(ls -A -I lost+found -I '.*' ${DATA_DIR}/ 2>/dev/null)" ]; then
  install -d -o raftkv -g raftkv -m 700 ${DATA_DIR}
  copy=${DATA_DIR}/.new
  rm -rf $copy $ready
  cp -R data $copy
  chown -R raftkv:raftkv $copy
  chmod -R go= $copy
  sync -f $copy
  mv -T $copy $ready
  sync -f $ready
fi
# This also finishes an interrupted run, unless a node has created one of the remaining files since then.
if [ "$restored_index" != 0 ] && ! $was_running && [ -d $ready ] &&
  [ -z "$({ ls $ready; ls ${DATA_DIR}/; } | sort | uniq -d)" ]; then
  for path in $ready/*; do
    [ ! -e "$path" ] || mv "$path" ${DATA_DIR}/
  done
  rm -r $ready
fi
[ ! -d ${DATA_DIR} ] || sync -f ${DATA_DIR}/

# All new files are synced before the first one replaces an old file, so a power cut leaves none of them empty.
rm -f ${CONFIG_DIR}/.*.new
for file in *.json *.token *.crt *.key; do
  cmp -s "$file" "${CONFIG_DIR}/$file" || install -T -o raftkv -g raftkv -m 600 "$file" "${CONFIG_DIR}/.$file.new"
done
# The unit may be a link. That of a masked service leads to /dev/null.
unit_file=$(readlink -f ${UNIT_FILE})
unit_dir=$(dirname "$unit_file")
[ -c "$unit_file" ] || (umask 022 && printf '%s\\n' "$unit" >"$unit_file.new")
sync -f ${CONFIG_DIR} "$unit_dir"
for file in *.json *.token *.crt *.key; do
  [ ! -e "${CONFIG_DIR}/.$file.new" ] || mv -T "${CONFIG_DIR}/.$file.new" "${CONFIG_DIR}/$file"
done
[ -c "$unit_file" ] || mv -T "$unit_file.new" "$unit_file"
sync -f ${CONFIG_DIR} "$unit_dir"

systemctl daemon-reload
if $was_running; then
  # A start runs this check by itself. Only exit code 78 says that the node could not start.
  found=$(as_raftkv "$@" ${NODE_ARGUMENTS} --check 2>&1) || [ $? != 78 ] ||
    fail "The files of $new are installed, but it could not start again with them: $found"
elif ! systemctl enable --quiet --now raftkv; then
  fail "$new did not start. Its log ends with: $(journalctl -u raftkv -o cat -n 10)"
else
  # The link that starts the service at boot must survive too.
  sync -f "$(dirname ${UNIT_FILE})"
fi

if ! $was_running || [ "$restored_index" != 0 ]; then
  for pause in 0 1 2 2; do
    sleep $pause
    problem=$("$@" status --json --cluster ${CONFIG_DIR} 2>/dev/null | step problem "$restored_index")
    [ -n "$problem" ] || break
  done
  case $problem in
    '') ;;
    *restored*)
      # Several such nodes would serve an empty store.
      $was_running || systemctl disable --quiet --now raftkv
      fail "$new lacks the restored data: ${DATA_DIR} has other files, or a volume was mounted over it. With the service stopped, move those files aside, and run this script again." ;;
    *) fail "$new is installed with the data in ${DATA_DIR}, but $problem. See: sudo raftkv-tui doctor --cluster ${CONFIG_DIR}" ;;
  esac
fi

if ! $was_running; then
  echo "Started $new."
elif $is_changed; then
  id=\${new%% *}
  echo "Updated $new. Its settings apply after a restart. With three or more voters, restart one at a time:"
  echo "  ${SYSTEMD.canStop('$id')} && ${SYSTEMD.restart('$id')}"
else
  echo "Updated $new."
fi
if [ -n "$script" ] && [ -x ${EXECUTABLE_FILE} ] && is_executable ${EXECUTABLE_FILE}; then
  echo "The service runs $2, not ${EXECUTABLE_FILE}. To change that, see: raftkv-tui help executable" >&2
fi
rm -f $unreported
`;
