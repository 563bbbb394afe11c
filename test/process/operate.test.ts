/** The pages of docs/operate, followed in order on several hosts by an operator who is not root. */

import { it, onTestFinished } from 'vitest';
import { OPERATOR_PAGES, ROOT } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { Hosts } from './hosts.ts';
import { freshHome } from './in-home.ts';
import { DESK } from './network.ts';
import {
  buildPreviousRelease,
  canBuildRelease,
  PREVIOUS_RELEASE,
  writeTarball,
} from './released-program.ts';
import { followPages } from './run-examples.ts';
import { needsSandbox } from './sandbox.ts';

const scratch = freshHome();
needsBuild();

it.runIf(canBuildRelease(PREVIOUS_RELEASE))(
  'deploys, secures, upgrades, downgrades, repairs and restores a cluster as the manual says',
  { ...needsSandbox('curl', 'openssl'), timeout: 900_000 },
  async () => {
    const hosts = new Hosts(['host1', 'host2', 'host3', 'host4']);
    onTestFinished(() => hosts.close());
    const current = writeTarball(ROOT, scratch.path);
    const previous = writeTarball(await buildPreviousRelease(), scratch.path);
    await hosts.open(current, [DESK, 'host4']);
    for (const tarball of [current, previous]) hosts.giveToOperator(tarball);
    await followPages(OPERATOR_PAGES, hosts.shell);
  },
);
