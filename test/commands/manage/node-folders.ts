/** Folders from `init` whose nodes run in the test's process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { createMachineFolders } from '../../../src/hosting/deploy/machine-folders.ts';
import { findFreePorts } from '../../../src/hosting/system/ports.ts';
import { createRealHost } from '../../../src/store/node/process/real-host.ts';
import type { RunningNode } from '../../../src/store/node/start-node.ts';
import { cli } from '../../cli/fake-io.ts';
import { startEmbeddedNode } from '../../support/node-group.ts';

export async function createFolders(out: string, count: number): Promise<void> {
  const machines = (await findFreePorts(count)).map((port, i) => ({
    id: `n${i + 1}`,
    host: '127.0.0.1',
    port,
  }));
  await createMachineFolders({ out, machines });
  for (const { id } of machines) configure(join(out, id));
}

/** Makes the node listen on loopback only, and adds settings. */
export function configure(folder: string, settings: object = {}): void {
  const file = join(folder, 'node.json');
  const config = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(
    file,
    JSON.stringify(
      { ...config, listen: { ...config.listen, host: '127.0.0.1' }, ...settings },
      null,
      2,
    ),
  );
}

/** The node dials its peers only after `mayDial` has resolved. */
export function startFolder(
  folder: string,
  mayDial: Promise<void> = Promise.resolve(),
): Promise<RunningNode> {
  const real = createRealHost();
  const dial: typeof real.dial = (options, take) => mayDial.then(() => real.dial(options, take));
  return startEmbeddedNode(join(folder, 'node.json'), devNull, { host: { dial } });
}

export async function succeed(...argv: string[]): Promise<void> {
  const { err, exit } = await cli(argv, { opensRealClusters: true });
  expect(exit, err).toBe(0);
}
