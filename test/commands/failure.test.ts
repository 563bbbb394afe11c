import { expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { commandResultFromError } from '../../src/commands/failure.ts';

it('names the command that shows the versions if a node needs an upgrade', () => {
  const error = new RpcError('UPGRADE_NEEDED', { detail: 'n3 runs an older release' });
  expect(commandResultFromError(error, true).lines.at(-1)).toBe(
    '  member ls shows the version of each node',
  );
});
