import { expect, it } from 'vitest';
import type { Deployment } from '../../src/ops/cluster/deployment/platform.ts';
import { platformCommands } from '../../src/ops/cluster/deployment/platform-commands.ts';
import { readPage } from './pages.ts';

const NODES: readonly (readonly [Deployment, string])[] = [
  [{ platform: 'systemd' }, 'n1'],
  [{ platform: 'compose' }, 'n1'],
  [{ platform: 'kubernetes', namespace: 'shop' }, 'kv-0'],
];

it('shows the lines with which doctor has the operator copy a data folder', () => {
  const place = { host: 'host1', operatorDir: 'dev' };
  const advised = NODES.map(([deployment, id]) => platformCommands(deployment).copyData(id, place));

  expect(readPage('docs/operate/recovery.md').match(/^mkdir .*/gm)).toEqual(advised);
});
