import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it('advises creating a data folder that does not exist yet, if the node may not write to its volume', () => {
  const volume = mkdtempSync(join(tmpdir(), 'raftkv-volume-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  chmodSync(volume, 0o555);

  // The paths are relative, since another user may be unable to pass through the temporary folder.
  const program = `
    import { checkAccess } from '${new URL('../../../../src/store/node/check/data-access.ts', import.meta.url)}';
    if (process.getuid() === 0) process.setuid(4321);
    console.log((await checkAccess({ dataDir: 'data' }, '.'))[0].remedy);`;

  const remedy = execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    cwd: volume,
    encoding: 'utf8',
  });

  expect(remedy).toContain(`install -d -m 700 -o ${process.getuid?.() || 4321} data)`);
});
