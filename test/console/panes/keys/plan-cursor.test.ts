/** Leaving rows out of the plan of a copy. */

import { expect, it } from 'vitest';
import { ConsoleSession } from '../../../support/console-session.ts';
import { createTwoClusters } from '../../../support/two-clusters.ts';

const PROD = { 'app/host': 'db.prod', 'app/old': 'x', 'app/pool': '10', 'app/same': '1' };
const STAGING = { 'app/host': 'db.staging', 'app/new': 'on', 'app/pool': '20', 'app/same': '1' };
const COPY = 'copy app/ app/ --prefix --from-cluster staging';

async function openPlan(staging: Record<string, string> = STAGING, flags = '', state = {}) {
  const two = await createTwoClusters({ prod: PROD, staging });
  const session = new ConsoleSession(state, two.prod, undefined, two.clusters);
  await session.press(':', COPY + flags, 'enter');
  return { ...two, session };
}

it('leaves a row out of a typed copy, records the line, and undoes it', async () => {
  const { session, readProd } = await openPlan();
  expect(session.text).toMatch(/COPY 3 keys from staging to prod .* 1 only in the target/);
  expect(await session.press('space', 'j', 'space', 'space')).toMatch(
    /COPY 2 keys .* 1 left out.*\[ \] ~ app\/host.*▸\[x\] ~ app\/pool/s,
  );

  await session.press('O');
  expect(await readProd()).toEqual({ ...PROD, 'app/new': 'on', 'app/pool': '20' });
  expect(session.state.transcript).toMatchObject([
    {
      line: 'copy app/ app/ --prefix --overwrite --from-cluster staging --except app/host',
      result: { exit: 0, trailer: 'rev 5' },
    },
  ]);

  await session.press('4', 'U', 'enter');
  expect(await readProd()).toEqual(PROD);
});

it('takes the command that the report of a copy advises', async () => {
  const { session, readProd } = await openPlan(STAGING, '', { size: { columns: 70, rows: 24 } });
  expect(await session.press('space', 'O')).toContain(':revert undoes it');
  expect(session.state.overlay).toMatchObject({ stage: 'report' });

  await session.press(':', 'revert', 'enter', 'enter');

  expect(await readProd()).toEqual(PROD);
});

it('keeps the exclusions and the source in a new preview', async () => {
  const { session, prod, readProd } = await openPlan(STAGING, ' --except app/new');
  await session.press('space');
  await prod.kv.put('app/pool', '15');
  expect(await session.press('O')).toMatch(
    /2 left out.*new preview.*\[ \] ~ app\/host.*"15" -> "20"/s,
  );
  await session.press('O');
  expect(await readProd()).toEqual({ ...PROD, 'app/pool': '20' });
  expect(session.state.transcript.at(-1)?.line).toContain('--except app/new --except app/host');
});

it('moves the cursor through a long plan and its search, and never turns the page with Space', async () => {
  const many = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`app/k${100 + i}`, 'v']));
  const { session } = await openPlan(many);
  expect(await session.press('space')).toContain('▸[ ] + app/k100');
  expect(await session.press('n', 'n')).toContain('▸[x] + app/k102');
  expect(await session.press('G', 'k', 'space')).toContain('▸[ ] + app/k198');
  expect(await session.press('/', 'k150', 'enter', 'space')).toMatch(
    /3 left out.*▸\[ \] \+ app\/k150/s,
  );
});

it('runs the rest of a pasted list after the plan, and skips it if the plan is cancelled', async () => {
  for (const [answer, after] of [
    ['O', 'done'],
    ['escape', undefined],
  ] as const) {
    const { session, readProd } = await openPlan();
    await session.press('escape', ':');
    const { now, wall } = session.state;
    await session.send({
      type: 'key',
      key: { type: 'paste', text: `${COPY}\nput after done` },
      now,
      wall,
    });
    await session.press('enter');
    expect(await readProd()).toEqual(PROD);
    await session.press(answer);
    expect((await readProd())['after']).toBe(after);
  }
});
