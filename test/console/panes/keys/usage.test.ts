import { expect, it } from 'vitest';
import type { ClusterDriver } from '../../../../src/cluster/driver.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { connect } from '../../../support/one-node-client.ts';

it('shows the usage of each folder in the list, and of the rows of a folder that is opened', async () => {
  const { kv, store } = connect((serve) => serve());
  for (const key of ['/app.io/pods/a', '/app.io/pods/b', '/app.io/jobs/a', 'user:1']) {
    await kv.put(key, 'value');
  }

  const usage: ClusterDriver['usage'] = async (prefix, options) => {
    const report = store.machine.prefixUsage({ prefix, separators: options?.separators ?? '/:.' });
    return { ...report, rows: report.rows.map((row) => ({ ...row, writers: [] })) };
  };

  const session = new ConsoleSession({}, { ...new FakeDriver(), kv, usage });
  expect(await session.press('4', 't')).toMatch(/\+ \/app.io\/ +3 +57 B(.|\n)*user:1 +1 +11 B/);
  expect(await session.press('enter')).toMatch(/\+ pods\/ +2 +38 B +67 %/);
  expect(await session.press('escape')).not.toContain('BYTES');
});
