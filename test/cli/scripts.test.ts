import { describe, expect, it } from 'vitest';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { cli } from './fake-io.ts';

describe('input of a script', () => {
  it.each([
    ['sh', 'put a 1\nput b M\xfcller\nput c 3\n', ['a']],
    ['sh', 'put a 1\nput b M\xc3', ['a']],
    ['txn', '\nput b M\xfcller\n\n', []],
  ])('is refused by %s from the line that is not UTF-8: %j', async (command, text, stored) => {
    const cluster = fakeCluster();
    const run = await cli([command], { cluster, input: Buffer.from(text, 'latin1') });
    expect(run).toMatchObject({
      exit: 2,
      err: expect.stringContaining('line 2 of standard input is not UTF-8'),
    });
    expect([...cluster.store.keys()]).toEqual(stored);
  });

  it('may hold the replacement character itself', async () => {
    const cluster = fakeCluster();
    await cli(['sh'], { cluster, input: 'put a \ufffd\n' });
    expect(cluster.store.get('a')?.value).toBe('\ufffd');
  });

  it('is each -c in turn', async () => {
    const cluster = fakeCluster();
    expect((await cli(['sh', '-c', 'put a 1', '-c', 'put b 2'], { cluster })).exit).toBe(0);
    expect([...cluster.store.keys()]).toEqual(['a', 'b']);
  });

  it('explains a command of redis-cli in a form that has no equivalent', async () => {
    expect((await cli(['sh', '-c', 'exists a b'])).err).toContain('exists takes one key');
  });
});

describe('lock with a program', () => {
  it('refuses the flags after the program, which it would take for its own', async () => {
    expect((await cli(['lock', '--ttl', '5s', 'a', 'true', '--yes'])).err).toContain(
      '--yes may be meant for lock or for true',
    );
    expect((await cli(['lock', 'a', '--yes', '--', 'true', '--yes'])).err).toBe('');
  });

  it.each([
    ['lock nightly --', true],
    ['lock -- ./job', true],
    ['claim web host1 --', true],
    ['claim web -- ./job', true],
    ['lock nightly', false],
    ['lock -- -nightly', false],
    ['lock nightly -- true', false],
    ['claim --owner -- web', false],
  ])('refuses a missing program in %j: %s', async (line, isRefused) => {
    // Without a cluster, the command ends instead of holding its lock.
    const { err } = await cli(line.replace(' ', ' --home /nonexistent ').split(' '), {
      opensRealClusters: true,
    });
    expect(err.includes('has no program to run')).toBe(isRefused);
  });

  it('says that the name of the program is empty', async () => {
    expect(await cli(['lock', 'a', '--', ''])).toMatchObject({
      exit: 2,
      err: expect.stringContaining('an empty variable'),
    });
  });
});

it('names on the command line the command that heals a fault there', async () => {
  const { out } = await cli(['fault', 'isolate', 'n2', '--cluster', 'demo']);
  expect(out).toMatch(/To end it: raftkv-tui fault heal \d+ --cluster demo\n$/);
});
