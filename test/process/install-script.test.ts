/**
 * install.sh with the folder of a restored node, on a host whose data folder is not as it should
 * be.
 */
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { Hosts } from './hosts.ts';
import { freshHome } from './in-home.ts';
import { DESK } from './network.ts';
import { writeTarball } from './released-program.ts';
import { openShell } from './run-examples.ts';
import { needsSandbox } from './sandbox.ts';

const DATA = '/var/lib/raftkv/data';
/** Mounts a volume when the service starts, as a mount unit does. */
const LATE_MOUNT = `#!/bin/sh\n[ $1 != enable ] || { mount -t tmpfs volume ${DATA}; chown raftkv ${DATA}; chmod 700 ${DATA}; }\nexec /usr/local/bin/systemctl "$@"`;

const scratch = freshHome();
needsBuild();

it.runIf(RUNS_FULL_SEARCHES)(
  'starts a node with its restored data, or says why not',
  { ...needsSandbox(), timeout: 240_000 },
  async () => {
    const hosts = new Hosts(['host1']);
    onTestFinished(() => hosts.close());
    await hosts.open(writeTarball(ROOT, scratch.path), [DESK, 'host1']);
    const shell = openShell(hosts.shell);
    const expectLine = async (line: string, exitCode = 0, text = ''): Promise<void> =>
      expect(await shell.run(line)).toEqual({ exitCode, printed: expect.stringContaining(text) });
    const install = 'ssh host1 sudo sh n1/install.sh';

    await expectLine(
      'raftkv-tui start 1 --detach && raftkv-tui put user:42 ann && raftkv-tui backup a.backup; raftkv-tui stop',
    );
    await expectLine(
      'raftkv-tui restore a.backup --for systemd --node n1=host1:7000 --out prod && scp -r prod/n1 host1:',
    );

    await expectLine('echo volume /var/lib/raftkv tmpfs defaults | ssh host1 sudo tee /etc/fstab');
    await expectLine(install, 1, 'sudo mount /var/lib/raftkv');

    await expectLine(
      `echo '${LATE_MOUNT}' | ssh host1 'sudo rm /etc/fstab && cat >systemctl && chmod +x systemctl'`,
    );
    await expectLine(
      `ssh host1 'sudo env PATH=$PWD:$PATH sh n1/install.sh'`,
      1,
      'lacks the restored data',
    );
    await expectLine('ssh host1 sudo systemctl is-active raftkv', 1);

    await expectLine(`ssh host1 "sudo sh -c 'rm -r ${DATA}/* && mkdir ${DATA}/lost+found'"`);
    await expectLine(install, 0, 'Started n1');
    await expectLine('raftkv-tui get user:42 --cluster ./prod', 0, 'ann');
    await expectLine(install, 0, 'Updated n1');

    const countStarts = async () =>
      Number(
        (await shell.run(`ssh host1 sudo journalctl -u raftkv -o cat | grep -c '"serving"'`))
          .printed,
      );
    const starts = await countStarts();
    await expectLine('ssh host1 sudo systemctl kill --signal=TERM raftkv');
    await expect.poll(countStarts, { interval: 300, timeout: 30_000 }).toBe(starts + 1);

    await expectLine('ssh host1 cp n1/ca.crt n1/node.crt');
    await expectLine(install, 1, 'could not start again');
    await expectLine(`ssh host1 sudo systemctl stop raftkv && ${install}`, 1, 'did not start');
  },
);
