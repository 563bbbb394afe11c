/**
 * Names that are folders, and the way from a damaged folder to the revert that restores it, on a
 * node in virtual time.
 */
import { expect, it, onTestFinished } from 'vitest';
import type { ClusterDriver } from '../../../src/cluster/driver.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { contextOf } from '../fake-cluster.ts';

/** Revisions 1 to 3 are good. Revision 4 damages a key, and revision 5 deletes one. */
async function damaged(overrides: Partial<ClusterDriver> = {}) {
  const world = await VirtualEnvironment.open({ nodes: 1, snapshotEntries: null });
  onTestFinished(() => world.close());
  const type = async (line: string) => {
    const emitted: string[] = [];
    const context = contextOf(
      { ...world.driver, ...overrides },
      { isInteractive: true, emit: ({ lines }) => void emitted.push(...lines) },
    );
    const result = await world.run(runShellLine(line, context));
    const text = [...emitted, ...result.lines].join('\n');
    return { ...result, text, advised: text.slice(text.lastIndexOf(': ') + 2) };
  };

  const lines = [
    'put config/host good',
    'put config/port 80',
    'put other 1',
    'put config/host bad',
    'del config/port',
  ];

  for (const line of lines) await type(line);
  return {
    type,
    stored: async () =>
      (await type('range')).raw?.replaceAll('\t', '=').trim().split('\n').join(' '),
  };
}

it('lists the changes of a prefix with its deletions, in pages', async () => {
  const { type } = await damaged();
  await type('put other 2');
  const { text, raw } = await type('history config/ --prefix');
  expect(text).toMatch(
    /^rev 5 {2}- config\/port {2}"80" {2}\d{4}-.*\nrev 4 {2}~ config\/host {2}"good" -> "bad"/,
  );

  expect(raw).toBe(
    '5\tdelete\tconfig/port\t\n4\tput\tconfig/host\tbad\n2\tput\tconfig/port\t80\n1\tput\tconfig/host\tgood\n',
  );

  expect(await type('history --prefix config/ --limit 2')).toMatchObject({
    json: { changes: [{ revision: 5 }, { revision: 4 }], more: true },
    notice: 'for older changes, add --before 4',
  });

  expect((await type('history --prefix config/ --before 4')).json).toMatchObject({
    changes: [{ revision: 2 }, { revision: 1 }],
    more: false,
  });

  expect((await type('history --prefix none/')).exit).toBe(3);
  await type('compact 4');
  expect(await type('history --prefix config/')).toMatchObject({
    json: { changes: [{ revision: 5 }, { revision: 4 }] },
    notice: 'changes before rev 4 are compacted',
  });
});

it.each([
  'revert --prefix config/',
  'revert config/ --prefix',
  'revert config/',
  'revert config',
  'revert config/*',
])('answers %s with the recent changes, and a line that takes back the last', async (line) => {
  const { type, stored } = await damaged();
  const { exit, text, advised } = await type(line);
  expect([exit, advised]).toEqual([2, 'revert --prefix config/ --to 4']);
  expect(text).toMatch(/rev 5 .* del config\/port\n.*rev 4 .* put config\/host "bad"\n/);
  expect(text).toMatch(
    line.includes('--prefix') ? /--to REVISION(.|\n)*give a time/ : /not a key(.|\n)*give a time/,
  );
  expect(await stored()).toBe('config/host=bad other=1');
  await type(advised);
  expect(await stored()).toBe('config/host=bad config/port=80 other=1');
});

it('says that a list lacks the newest changes, and advises no revision from it', async () => {
  const { type } = await damaged({
    replay: async (_, __, onChange) => {
      onChange({ type: 'delete', key: 'config/old', revision: 3, kv: null });
      return false;
    },
  });

  const incomplete = expect.stringContaining('the list is incomplete');
  expect(await type('history --prefix config/')).toMatchObject({
    exit: 1,
    json: { incomplete: true },
    notice: incomplete,
  });

  for (const line of ['revert --prefix config/', 'revert config/']) {
    const { text } = await type(line);
    expect(text).toEqual(incomplete);
    expect(text).not.toContain('--to 2');
  }
});

it('advises no revision that is compacted', async () => {
  const { type } = await damaged();
  await type('compact 5');
  expect(await type('revert --prefix config/')).toMatchObject({
    exit: 2,
    text: expect.stringContaining('no earlier revision'),
  });
});

it('finds a folder whose keys are all deleted, and keeps a dry run dry', async () => {
  const { type, stored } = await damaged();
  await type('del --prefix config/');
  expect((await type('revert config --dry-run')).advised).toBe(
    'revert --prefix config/ --to 5 --dry-run',
  );
  await type((await type('revert config --to 3')).advised);
  expect(await stored()).toBe('config/host=good config/port=80 other=1');
});

it.each([
  ['revert config/ --to 3', 2, 'revert --prefix config/ --to 3'],
  ['revert config/* --to 3 --dry-run', 2, 'revert --prefix config/ --to 3 --dry-run'],
  ['revert --prefix config/* --to 3', 2, 'revert --prefix config/ --to 3'],
  ['revert other config --to 3', 0, 'revert --prefix config/ --to 3'],
  ['revert confg --to 3', 2, 'history --prefix ""'],
  ['revert --prefix confg/ --to 3', 2, 'history --prefix ""'],
  ['revert other confg --to 3', 2, 'history --prefix ""'],
  ['get config', 3, 'range --prefix config/'],
  ['get config/*', 3, 'range --prefix config/'],
  ['history config', 3, 'history --prefix config/'],
  ['del config', 3, 'del --prefix config/'],
  ['del config/ --dry-run', 3, 'del --prefix config/ --dry-run'],
  ['del --prefix config/*', 3, 'del --prefix config/'],
  ['cp config saved', 3, 'copy config/ saved/ --prefix'],
  ['mv config/ saved/', 3, 'rename config/ saved/ --prefix'],
])('changes nothing for %s, and advises a line that works', async (line, exit, advice) => {
  const { type, stored } = await damaged();
  expect(await type(line)).toMatchObject({ exit, advised: advice });
  expect(await stored()).toBe('config/host=bad other=1');
  expect((await type(advice)).exit).toBe(0);
});

it('says nothing of folders for a key that is only missing, or already as it was', async () => {
  const { type } = await damaged();
  expect((await type('get conf')).text).toBe('(nil)');
  expect(await type('revert other --to 3')).toMatchObject({
    exit: 0,
    text: expect.stringContaining('already as they were'),
  });
});

it.each(['new/1', '--prefix new/'])(
  'repeats revert %s, which has left no key, with a warning',
  async (name) => {
    const { type } = await damaged();
    await type('put new/1 x');
    expect(await type(`revert ${name} --to 5`)).toMatchObject({ exit: 0, json: { done: 1 } });

    const warning = expect.stringContaining('No key matches new/');
    expect(await type(`revert ${name} --to 5`)).toMatchObject({
      exit: 0,
      text: warning,
      json: { warnings: [warning] },
    });
  },
);
