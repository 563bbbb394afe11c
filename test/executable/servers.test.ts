/** The scripts of docs/operate/executable.md, on hosts with a stand-in for systemd. */
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseExamples } from '../docs/examples.ts';
import { readPage } from '../docs/pages.ts';
import { Hosts } from '../process/hosts.ts';
import { freshHome } from '../process/in-home.ts';
import { DESK } from '../process/network.ts';
import {
  buildPreviousRelease,
  canBuildRelease,
  PREVIOUS_RELEASE,
  writeTarball,
} from '../process/released-program.ts';
import { openShell } from '../process/run-examples.ts';
import { needsSandbox } from '../process/sandbox.ts';
import { RUNS_LONG_SEARCHES } from '../support/search-size.ts';
import { EXECUTABLE } from './built-file.ts';

const FILE = '/usr/local/bin/raftkv-tui';
const HIDE_NODE =
  'for node in /usr/local/bin/node /usr/bin/node; do [ ! -e $node ] || mount --bind /dev/null $node; done';

const scratch = freshHome();

const push = (at: number): string =>
  `scp -r prod/n${at} host${at}: && ssh host${at} 'sudo sh n${at}/install.sh && rm -r n${at}'`;

/**
 * Returns a function that runs a line at the operator's desk. With a tarball, all computers have
 * that package installed.
 */
async function openDesk(names: readonly string[], tarball?: string) {
  const hosts = new Hosts(names);
  onTestFinished(() => hosts.close());
  await hosts.open(tarball ?? '', tarball === undefined ? [] : [DESK, ...names]);
  for (const file of tarball === undefined ? [EXECUTABLE] : [EXECUTABLE, tarball]) {
    hosts.giveToOperator(file);
  }

  const shell = openShell(hosts.shell);
  for (const example of parseExamples(readPage('docs/operate/executable.md'))) {
    if ('name' in example) writeFileSync(join(shell.cwd, example.name), example.text);
  }

  return async (line: string, text: string | RegExp = '', exitCode = 0): Promise<void> =>
    expect(await shell.run(line), line).toEqual({ exitCode, printed: expect.stringMatching(text) });
}

describe('a service', needsSandbox(), () => {
  it('starts with restored data on a host without Node, and is updated there', async () => {
    const expectLine = await openDesk(['host1']);
    await expectLine(`sudo install raftkv-tui ${FILE} && echo '${HIDE_NODE}' | ssh host1 sudo sh`);
    await expectLine(
      'raftkv-tui start 1 --detach && raftkv-tui put color red && raftkv-tui backup a.backup; raftkv-tui stop',
    );

    await expectLine('raftkv-tui restore a.backup --for systemd --node n1=host1:7000 --out prod');
    await expectLine(push(1), `Install the executable .* as ${FILE}`, 1);
    await expectLine(`sh send.sh host1 raftkv-tui && ${push(1)}`, 'Started n1');
    await expectLine(
      `rm -r prod/n1/data && sh send.sh host1 raftkv-tui && ${push(1)}`,
      /Updated n1 of the cluster \S+\.\n$/,
    );

    await expectLine('raftkv-tui get color --cluster ./prod', /^red$/);
    await expectLine(
      `sed -i 's/^{/{ "maxConnections": 99,/' prod/n1/node.json && ${push(1)}`,
      'Its settings apply after',
    );
  });

  it.runIf(RUNS_LONG_SEARCHES && canBuildRelease(PREVIOUS_RELEASE))(
    'changes over from the previous release to the file, is upgraded, and goes back',
    async () => {
      const tarball = writeTarball(await buildPreviousRelease(), scratch.path);
      const expectLine = await openDesk(['host1', 'host2', 'host3'], tarball);
      const showUnit = 'ssh host1 grep ^ExecStart /etc/systemd/system/raftkv.service';
      await expectLine(
        'raftkv-tui init --for systemd --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod',
      );
      for (const at of [1, 2, 3]) await expectLine(push(at), `Started n${at}`);
      await expectLine(
        `sudo install raftkv-tui ${FILE} && raftkv-tui put color red --cluster ./prod`,
      );

      await expectLine('sh switch.sh n1 host2 raftkv-tui', 'this machine has n2', 1);
      await expectLine(
        `head -c 9999 ${basename(tarball)} >cut.tgz && ! sh switch.sh n1 host1 cut.tgz`,
        'npm',
      );
      await expectLine(
        'ssh host1 sudo systemctl is-active raftkv && ssh host2 sudo systemctl is-active raftkv',
      );

      await expectLine('sh switch.sh n1 host1 raftkv-tui', 'Started n1');
      await expectLine(showUnit, `ExecStart=${FILE} node --config`);
      await expectLine('sh upgrade.sh n1 host1 raftkv-tui', 'n1 can stop');
      await expectLine(`sh switch.sh n1 host1 "$PWD/${basename(tarball)}"`, 'Started n1');
      await expectLine(showUnit, 'ExecStart=/usr/local/bin/node ');
      await expectLine('raftkv-tui get color --cluster ./prod', /^red$/);

      await expectLine(
        `sh send.sh host2 raftkv-tui && ${push(2)}`,
        `The service runs .*, not ${FILE}`,
      );
    },
  );
});
