/** `diff` and `copy` with `--from-cluster` and `--except`. */

import { expect, it } from 'vitest';
import type { CommandContext } from '../../../src/commands/command.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import type { Network } from '../../support/one-node-client.ts';
import { createTwoClusters } from '../../support/two-clusters.ts';

const PROD = { 'app/db/host': 'db.prod', 'app/old': 'x', 'app/pool': '10', 'app/same': '1' };
const STAGING = { 'app/db/host': 'db.staging', 'app/new': 'on', 'app/pool': '20', 'app/same': '1' };
const COPY = 'copy app/ app/ --prefix --overwrite --from-cluster staging';
const DIFF = 'diff app/ --prefix --from-cluster staging';

async function openShell(staging: Record<string, string> = STAGING, network?: Network) {
  const two = await createTwoClusters({ prod: PROD, staging }, network);
  const { signal } = new AbortController();
  const context = { driver: two.prod, clusters: two.clusters, marked: [], cursor: null, signal };
  const type = (line: string, more: Partial<CommandContext> = {}) =>
    runShellLine(line, { ...context, isInteractive: true, ...more });
  return { ...two, type };
}

it('compares two clusters with the rows of the plan, copies in one revision, and takes it back', async () => {
  const { type, readProd, countOpen } = await openShell();
  const rows = ['~ app/pool  "10" -> "20"', '+ app/new  "on"'];
  expect(await type(`${DIFF} --except app/db/ --except app/old`)).toMatchObject({
    exit: 3,
    lines: rows.toReversed(),
    trailer: '2 of 3 keys differ  2 left out  from prod rev 4 to staging rev 4',
  });
  expect(
    (await type(`${COPY} --except app/db/ --except app/old --dry-run`)).lines.slice(0, 2),
  ).toEqual(rows);

  const copied = await type(`${COPY} --except db/host`);
  expect(copied.json).toMatchObject({ done: 2, unchanged: 1, leftOut: 1, revision: 5 });
  expect(await readProd()).toEqual({ ...PROD, 'app/new': 'on', 'app/pool': '20' });
  expect((await type(`${COPY} --except db/host`)).exit).toBe(0);

  await type(/To take it back: (.*)/.exec(copied.lines.join('\n'))?.[1] ?? '');
  expect(await readProd()).toEqual(PROD);
  expect(countOpen()).toBe(0);
});

it('names the rows of two folders as the plan does, and within one cluster by their shared part', async () => {
  const { type } = await openShell({ 'web/pool': '30' });
  expect((await type('diff app/ web/ --prefix --from-cluster staging')).lines).toContain(
    '~ app/pool  "10" -> "30"',
  );
  await type('copy web/ web/ --prefix --from-cluster staging');
  expect(
    (await type('diff app/ web/ --prefix --except db/ --except old --except same')).lines,
  ).toEqual(['~ pool  "10" -> "30"']);
});

it.each([
  [`${COPY} --except app/db`, 2, '--except "app/db" matches no key'],
  [`${DIFF} --except app/hots`, 2, 'matches no key'],
  [`${COPY} --except ""`, 2, '--except is empty'],
  ['copy app/pool app/pool --from-cluster staging --except app/pool', 2, '--except needs --prefix'],
  ['copy app/ app/ --prefix --from-cluster staging', 3, '--overwrite allows that'],
  ['copy app/ app/ --prefix --from-cluster ""', 2, '--from-cluster is empty'],
  ['copy app/ app/ --prefix --from-cluster silent', 1, 'Cannot read from silent: no node answers'],
  ['copy ap/ app/ --prefix --from-cluster staging', 3, 'no key in staging has this prefix'],
  [
    'copy app/ app --prefix --from-cluster staging --except db/',
    2,
    'app/ --prefix --from-cluster staging --except db/',
  ],
  ['copy app/db app/db --from-cluster staging', 3, 'app/db/ --prefix --from-cluster staging'],
  ['diff app/db --from-cluster staging', 2, 'diff app/db/ --prefix --from-cluster staging'],
  ['diff app/ --prefix --from-cluster prod', 2, 'the cluster that this command works on'],
  [`${DIFF} --rev 1`, 2, '--rev cannot be used with --from-cluster'],
  ['rename app/ app/ --prefix --from-cluster staging', 2, 'no flag --from-cluster'],
])('refuses %s', async (line, exit, text) => {
  const { type, readProd, countOpen } = await openShell();
  const { lines, ...result } = await type(line);
  expect([result.exit, lines.join('\n')]).toEqual([exit, expect.stringContaining(text)]);
  expect([await readProd(), countOpen()]).toEqual([PROD, 0]);
});

it('refuses keys that expire, unless a flag says what becomes of them', async () => {
  const { type, prod, staging } = await openShell();
  const { id: lease } = await staging.kv.grantLease(60_000);
  await staging.kv.put('app/lock', 'ann', { lease });
  expect((await type(COPY)).lines.join()).toMatch(
    /1 key expires in staging.*app\/lock.*--skip-leased/,
  );
  expect((await type(`${COPY} --skip-leased`)).json).toMatchObject({ done: 3, leftOut: 1 });
  expect((await type(`${DIFF} --skip-leased --except app/old`)).exit).toBe(0);

  await type(`${COPY} --no-lease`);
  const { kv } = await prod.kv.get('app/lock');
  expect([kv?.value, kv?.lease]).toEqual(['ann', undefined]);
});

it('looks for the neighbours of a prefix in the source', async () => {
  const { type } = await openShell({ 'web/a': '1', 'website/a': '2' });
  const { lines } = await type('copy web web --prefix --from-cluster staging --dry-run');
  expect(lines.join()).toContain('copy web/ web/ --prefix --from-cluster staging');
});

it('keeps the source and the exceptions in the line that finishes an interrupted copy', async () => {
  const many = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`app/${100 + i}`, 'v']));
  const interrupt = new AbortController();
  const { type, readProd } = await openShell({ ...many, ...STAGING }, (serve, params) =>
    serve().finally(() => 'success' in params && interrupt.abort()),
  );

  const stopped = await type(`${COPY} --in-batches --except app/db/host`, {
    signal: interrupt.signal,
  });
  expect(stopped.json).toMatchObject({ done: 128 });
  expect((await type(/To finish: (.*)/.exec(stopped.lines.join('\n'))?.[1] ?? '')).exit).toBe(0);
  expect(await readProd()).toEqual({ ...PROD, ...many, ...STAGING, 'app/db/host': 'db.prod' });
});
