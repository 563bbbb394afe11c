/** Times in place of revisions, on simulated nodes. */
import { expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { formatWithOffset } from '../../src/base/text/past-time.ts';
import { dispatch } from '../../src/client/call.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { runShellLine } from '../../src/shell/run-line.ts';

/** Revisions 1 to 3 are 2.5, 1.5 and 0.5 seconds old. */
async function open() {
  const env = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
  // Each simulated node has a clock of its own.
  const leader = env.driver.reportedStatus(env.driver.leader() ?? expect.unreachable());
  const startedAt = (leader?.wallTime ?? 0) - env.now;
  const type = async (line: string, kv = env.driver.kv) => {
    const context = {
      driver: { ...env.driver, kv },
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
      wall: startedAt + env.now,
    };
    const result = await env.run(runShellLine(line, context));
    return { ...result, text: result.lines.join('\n') };
  };

  for (const [line, ms] of [
    ['put a/x one', 1_000],
    ['put a/x two', 1_000],
    ['put a/y new', 500],
  ] as const) {
    await type(line);
    await env.pass(ms);
  }
  return { env, type };
}

const SECOND = /rev 2, written at \d{4}-\S+[+-]\d\d:\d\d/;

it('reads, compares and reverts at the newest revision of a time, and names it', async () => {
  const { type } = await open();
  expect(await type('get a/x --rev 1s')).toMatchObject({
    text: '"two"',
    json: { asOf: { revision: 2 } },
    trailer: expect.stringMatching(SECOND),
    notice: expect.stringMatching(SECOND),
  });
  expect((await type('range --prefix a/ --rev 2s')).text).toBe('1) "a/x" "one"');
  expect((await type('diff a/ --prefix --rev 1s')).text).toBe('+ a/y  "new"');
  expect((await type('revert --prefix a/ --to 1s --dry-run')).text).toMatch(SECOND);
  expect((await type('revert --prefix a/ --to 2s')).json).toMatchObject({
    done: 2,
    asOf: { revision: 1 },
  });
  expect((await type('range')).text).toBe('1) "a/x" "one"');
});

it.each([
  ['--prefix a/ --since 2s', [3, 2]],
  ['--prefix a/ --since 2', [3, 2]],
  ['--prefix a/ --since 2s --before 3', [2]],
  ['--prefix a/ --since 100ms', []],
  ['--prefix a/ --since 1d', [3, 2, 1]],
  ['a/x --since 2s', [2]],
  ['a/x --since 1s', []],
])('lists the history with %s', async (words, revisions) => {
  const { json, trailer } = await (await open()).type(`history ${words}`);
  const { changes, versions = changes, more } = Object(json);
  expect(versions.map(({ revision }: { revision: number }) => revision)).toEqual(revisions);
  expect(more).toBe(false);
  expect(trailer).not.toContain('compacted');
});

it('includes the change of a time that history has printed', async () => {
  const { env, type } = await open();
  const { versions } = await env.run(env.driver.kv.history('a/y'));
  const time = formatWithOffset(versions[0]?.origin?.time ?? expect.unreachable());
  expect((await type(`get a/y --rev ${time}`)).text).toBe('"new"');
  expect((await type(`history a/y --since ${time}`)).exit).toBe(0);
});

it('refuses the future, and a time before the kept history, where history lists what it has', async () => {
  const { type } = await open();
  await type('compact 2');
  for (const line of ['get a/x --rev', 'range --rev', 'diff a/x --rev', 'revert a/x --to']) {
    expect(await type(`${line} 1s`)).toMatchObject({
      exit: 2,
      text: expect.stringMatching(
        /before the kept history, which begins with rev 3.*write --\w+ 2/s,
      ),
    });
    expect((await type(`${line} 2999-01-01T00:00`)).text).toContain('is in the future');
  }
  expect(await type('history a/y --since 2s')).toMatchObject({
    exit: 0,
    notice: expect.stringContaining('before the kept history'),
  });
});

it("dates a change after the leader's clock went back like the change before it", async () => {
  const { type } = await open();
  await type('fault clock leader --jump -1h');
  await type('put a/y later');
  expect((await type('get a/y --rev 1s')).exit).toBe(3);
  expect((await type('get a/y --rev 400ms')).text).toBe('"later"');
});

it('refuses a time if the next change is dated in the future', async () => {
  const { env, type } = await open();
  await type('fault clock leader --jump 1h');
  await type('put a/y early');
  await type('heal');
  await type('put a/z kept');
  await env.pass(3_000);

  for (const line of ['revert --prefix a/ --to 1s', 'get a/y --rev 1s', 'history a/y --since 1s']) {
    expect(await type(line)).toMatchObject({
      exit: 2,
      text: expect.stringContaining('a clock is wrong'),
    });
  }
  expect((await type('get a/z')).text).toBe('"kept"');
});

it('says what to do if the node does not know the call', async () => {
  const { env, type } = await open();
  const refuse = () => Promise.reject(new RpcError('METHOD_NOT_FOUND'));
  const old = env.driver.kv.wrap((call) => dispatch({ 'kv.revisionAt': refuse }, call));
  expect((await type('get a/x --rev 1s', old)).text).toContain(
    'upgrade the nodes, or give a revision',
  );
});
