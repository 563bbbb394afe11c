import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import { ConsoleSession } from '../../../support/console-session.ts';

it('shows no count for keys that it cannot read', async () => {
  const session = new ConsoleSession();
  session.onCall = () => {
    throw new RpcError('NO_QUORUM');
  };
  expect(await session.press('4')).toContain('Trying again');
  expect(session.text).not.toMatch(/KEYS \d/);
});

it('begins its help with the actions on keys', async () => {
  expect(await new ConsoleSession().press('4', '?')).toMatch(/in this view.*\n.*Enter/);
});
