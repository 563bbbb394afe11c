/**
 * The commands with --live, on real nodes in this process. test/lab/recovery has the races and the
 * crashes.
 */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeDialer } from '../../../src/client/connection/connection.ts';
import { dialNode } from '../../../src/client/connection/dial.ts';
import { loadBackupFile } from '../../../src/commands/backup/backup-file.ts';
import { MemberCalls } from '../../../src/hosting/recovery/member-calls.ts';
import { checkDataFolder } from '../../../src/store/node/check/data-folder.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { DIVERGENCE_FILE } from '../../../src/store/node/data/divergence-file.ts';
import { replayLog } from '../../../src/store/offline/recovery/folder-facts.ts';
import { readStoppedNodeData } from '../../../src/store/offline/stopped-node.ts';
import { BackupEncoder } from '../../../src/store/storage/snapshots/backup-format.ts';
import { cli } from '../../cli/fake-io.ts';
import {
  CLUSTER,
  call,
  configure,
  create,
  eventually,
  has,
  lead,
  put,
  reaches,
  root,
  setUpRealNodes,
  start,
  status,
  stop,
  THREE,
  tokenOf,
  urlOf,
} from '../../store/node/real-nodes.ts';
import { removeLiveFolder } from '../../support/live-folder.ts';

setUpRealNodes();

const data = (id: string): string => join(root, id, 'data');
const live = (...words: readonly string[]) =>
  cli([...words, '--live', '--url', urlOf('n1'), '--token-file', join(root, 'admin')]);
const callsOver = (dial: NodeDialer) =>
  new MemberCalls({ urls: [urlOf('n1')], adminToken: tokenOf('admin'), ca: null, dial }, realClock);

function writeBackup(...keys: readonly [string, ...string[]]): string {
  const revision = asRevision(7);
  const encoder = new BackupEncoder(revision, asWallClockTime(Date.now()));
  const kv = {
    value: 'v'.repeat(600_000),
    createRevision: revision,
    modRevision: revision,
    version: 1,
  };

  const file = join(root, keys[0]);
  writeFileSync(
    file,
    Buffer.concat([
      encoder.begin(),
      encoder.add(keys.map((key) => ({ ...kv, key }))),
      encoder.end().bytes,
    ]),
  );

  return file;
}

it('recovers only once each silent member is named, and keeps the old data', async () => {
  await create(THREE);
  await put('n1', 'precious');
  await reaches('n1', { keys: 1 });
  expect((await live('recover', '--yes')).err).toContain('needs no recovery');
  await stop('n2', 'n3');
  rmSync(data('n2'), { recursive: true });
  await start('n2');
  expect((await live('recover', '--yes')).err).toContain('add --destroyed n3');
  expect((await live('recover', '--yes', '--destroyed', 'n2,n3')).err).toContain(
    '--destroyed names n2',
  );
  expect((await live('recover', '--destroyed', 'n3')).err).toMatch(/n1 has the most data.*--yes/s);
  expect((await status('n1')).halted).toBeUndefined();

  const result = JSON.parse((await live('recover', '--destroyed', 'n3', '--yes', '--json')).out);
  expect(result).toMatchObject({ from: 'n1', keys: 1, losesNothing: false, removed: ['n3'] });
  expect(readdirSync(result.members[0].keptIn)).toContain('wal');
  await has('n2', 'precious');
  expect(await call('n2', 'cluster.members')).toMatchObject({
    clusterId: result.clusterId,
    configuredId: CLUSTER,
  });
  const problems = await checkDataFolder(await loadNodeConfig(join(root, 'n1', 'node.json')));
  expect(problems.filter(({ level }) => level === 'fatal')).toEqual([]);
});

it('recovers from the memory of a node whose files were removed', async () => {
  await create(['n1']);
  await put('n1', 'precious');
  removeLiveFolder(data('n1'));
  await reaches('n1', { halted: { cause: 'files-removed' } });
  expect((await live('recover', '--yes')).out).toContain('recovered 1 key from n1');
  await has('n1', 'precious');
});

it('keeps the time that a key has left, at format 7, in a recovery from memory', async () => {
  await create(['n1']);
  await put('n1', 'plain');
  await call('n1', 'kv.put', { key: 'k', value: 'v', ttlMs: 600_000 });
  const { kv } = (await call('n1', 'kv.get', { key: 'k' })) as { kv: { lease: number } };
  removeLiveFolder(data('n1'));
  await reaches('n1', { halted: { cause: 'files-removed' } });
  await live('recover', '--yes');

  await has('n1', 'k');
  const { remainingMs } = (await call('n1', 'lease.timeToLive', { lease: kv.lease })) as {
    remainingMs: number;
  };
  expect(remainingMs).toBeLessThanOrEqual(600_001);
  expect(remainingMs).toBeGreaterThan(300_000);
  expect(JSON.parse(readFileSync(join(data('n1'), 'format.json'), 'utf8')).format).toBe(7);
});

it('restores only a whole backup, only into an empty store, and can be repeated', async () => {
  await create(['n1']);
  const file = writeBackup('saved');
  const cut = join(root, 'cut');
  writeFileSync(cut, readFileSync(file).subarray(0, -1));
  expect((await live('restore', cut, '--yes')).err).toContain('is not a valid backup');
  expect((await status('n1')).halted).toBeUndefined();
  expect((await live('restore', file, '--yes')).out).toContain('restored 1 key');
  await has('n1', 'saved');
  expect((await live('restore', file, '--yes')).out).toContain('an earlier run');
  expect((await live('restore', writeBackup('other'), '--yes')).err).toContain('is not empty');
  await put('n1', 'later');
  expect((await live('restore', file, '--yes')).out).toMatch(
    /^already restored 1 key.*kept: +1 later change\n/s,
  );
  expect(await live('restore', file, '--yes', '--replace')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/restored before, and the store has 1 later change.*--again/s),
  });

  await has('n1', 'later');
  expect((await live('recover', '--empty', '--yes')).err).toContain('n1 has 2 keys');
  for (const key of ['saved', 'later']) await call('n1', 'kv.delete', { key });
  expect((await live('restore', file, '--yes')).out).toMatch(/^restored 1 key/);
});

it('restores keys with a time to live only if no member runs the last release', async () => {
  await create(['n1', 'n2']);
  await lead('n1');
  await put('n1', 'plain');
  await eventually(() => call('n1', 'kv.put', { key: 'k', value: 'v', ttlMs: 600_000 }));
  const file = join(root, 'expiring');
  await cli(['backup', file, '--url', urlOf('n1'), '--token-file', join(root, 'admin')], {
    opensRealClusters: true,
  });

  // The status of release 0.15.0 has no level.
  using _ = vi.spyOn(MemberCalls.prototype, 'statusOf').mockImplementation(async (id) => ({
    ...(await status(id)),
    ...(id === 'n2' && { level: undefined }),
  }));
  expect((await live('restore', file, '--replace', '--yes')).err).toContain(
    'Nothing was changed: the backup needs format 7, which n2 cannot read.',
  );
  await put('n1', 'later');
  expect((await live('restore', writeBackup('saved'), '--replace', '--yes')).exit).toBe(0);
});

it('loads a newer backup that has the same keys as the restored one', async () => {
  await create(['n1']);
  const file = writeBackup('other', 'saved');
  await live('restore', file, '--yes');
  expect((await live('restore', file, '--yes', '--replace')).out).toMatch(/^already restored/);
  const newer = join(root, 'newer');
  await cli(['backup', newer, '--url', urlOf('n1'), '--token-file', join(root, 'admin')], {
    opensRealClusters: true,
  });
  await call('n1', 'kv.delete', { key: 'saved' });

  expect((await live('restore', newer, '--yes', '--replace')).out).toMatch(/^restored 2 keys/);
  await has('n1', 'saved');
});

it('replaces a store that has keys only with --replace, and keeps its data', async () => {
  await create(['n1']);
  await put('n1', 'old');
  const file = writeBackup('saved');
  expect((await live('restore', file, '--replace')).err).toMatch(/REPLACES the 1 key .*--yes/s);
  const advice = /run: raftkv-tui (.*)/.exec((await live('restore', file, '--yes')).err)?.[1] ?? '';
  const { members, revision } = JSON.parse((await cli([...advice.split(' '), '--json'])).out);
  expect(await call('n1', 'kv.range')).toMatchObject({ kvs: [{ key: 'saved' }], revision });
  expect(revision).toBeGreaterThan(7);
  expect((await replayLog(await readStoppedNodeData(members[0].keptIn))).get('old')).not.toBeNull();
});

/** Runs the line that `text` advises. */
const follow = (text: string, ...more: string[]) =>
  cli([...(/run: raftkv-tui (.*)/.exec(text)?.[1] ?? '').split(' '), ...more]);

it('loads a backup again, and undoes that, by the lines that it advises', async () => {
  await create(['n1']);
  const file = writeBackup('saved', 'second', 'third');
  await live('restore', file, '--yes');
  const { lease } = (await call('n1', 'lease.grant', { ttlMs: 600_000 })) as { lease: number };
  await call('n1', 'kv.put', { key: 'later', value: 'v', lease });
  expect((await live('restore', file, '--again', '--yes')).exit).toBe(2);
  const { out } = await follow((await live('restore', file, '--yes')).err);
  expect(await call('n1', 'kv.get', { key: 'later' })).toMatchObject({ kv: null });

  const kept = /old data: +(\S+)/.exec(out)?.[1] ?? '';
  expect((await follow(out.replaceAll('FOLDER', data('n1')), '--yes')).err).toContain(
    'A node is running',
  );
  expect((await follow(out.replaceAll('FOLDER', kept), '--yes')).out).toMatch(/^restored 4 keys/);
  expect(await call('n1', 'kv.get', { key: 'later' })).toMatchObject({ kv: { value: 'v', lease } });
  expect(await call('n1', 'lease.timeToLive', { lease })).toMatchObject({ ttlMs: 600_000 });
  rmSync(join(kept, 'snap'), { recursive: true });
  expect((await follow(out.replaceAll('FOLDER', kept), '--yes')).err).toContain(
    'cannot be restored',
  );
});

it('says before the question what programs will meet, and warns of locks if there are leases', async () => {
  await create(['n1']);
  const preview = async () => (await live('restore', writeBackup('saved'), '--replace')).err;
  expect(await preview()).toMatch(/must open a new client[^\n]*\n[^\n]*will leave/);
  await call('n1', 'lease.grant', { ttlMs: 600_000 });
  expect(await preview()).toMatch(/two holders.*tokens still rise.*Stop the programs.*--yes/s);
});

it.each([
  ['recovery.upload', 'changed nothing'],
  ['recovery.leave', 'may have left'],
  ['recovery.found', 'members have left'],
])(
  'names the state and a line that finishes the work after Ctrl-C at %s',
  async (method, state) => {
    await create(['n1']);
    await put('n1', 'old');
    const original = MemberCalls.prototype.call;
    using listen = vi.spyOn(process, 'on');
    const spy = vi.spyOn(MemberCalls.prototype, 'call').mockImplementation(async function intercept(
      this: MemberCalls,
      ...args
    ) {
      if (args[1] !== method) return original.apply(this, args);
      spy.mockRestore();
      using kill = vi.spyOn(process, 'kill').mockReturnValue(true);
      using _exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
      listen.mock.calls.findLast(([event]) => event === 'SIGINT')?.[1]('SIGINT');
      await vi.waitFor(() => expect(kill).toHaveBeenCalledWith(process.pid, 'SIGINT'));
      throw new Error('the process has ended');
    });

    onTestFinished(() => spy.mockRestore());
    const { err } = await live('restore', writeBackup('saved'), '--replace', '--yes');
    expect(err).toMatch(new RegExp(`${state}.*the process has ended`, 's'));
    expect((await follow(err)).exit).toBe(0);
    await has('n1', 'saved');
  },
);

describe('a write during a restore', () => {
  /** Lets a program write just before the command's first call of `method`. */
  function writeBefore(method: string): void {
    const original = MemberCalls.prototype.call;
    const spy = vi.spyOn(MemberCalls.prototype, 'call').mockImplementation(async function intercept(
      this: MemberCalls,
      ...args
    ) {
      if (args[1] === method) {
        spy.mockRestore();
        await put('n1', 'heartbeat');
      }
      return original.apply(this, args);
    });

    onTestFinished(() => spy.mockRestore());
  }

  it('is noticed before any node leaves', async () => {
    await create(['n1']);
    writeBefore('recovery.upload');
    expect((await live('restore', writeBackup('saved'), '--yes')).err).toContain(
      'Nothing was changed: the deployment is not',
    );
    await put('n1', 'later');
  });

  it('that comes later still is followed by the line that finishes the work', async () => {
    await create(['n1']);
    writeBefore('recovery.leave');
    const { err } = await live('restore', writeBackup('saved'), '--yes');
    expect(err).toMatch(/do not serve.*recover --live --url/s);
    expect((await cli(/run: raftkv-tui (restore .*)/.exec(err)?.[1]?.split(' ') ?? [])).exit).toBe(
      0,
    );
    await has('n1', 'saved');
  });
});

it('recovers from a diverged node with a warning if no other is left', async () => {
  await create(['n1', 'n2']);
  await put('n1', 'precious');
  await has('n1', 'precious');
  await stop('n1', 'n2');
  writeFileSync(join(data('n1'), DIVERGENCE_FILE), '{}');
  await start('n1');
  expect((await live('recover', '--destroyed', 'n2', '--yes')).err).toContain(
    'WARNING: the data of n1 have diverged',
  );
  await has('n1', 'precious');
});

it('passes over a machine that returns after a recovery, reports it, and saves the end of its log', async () => {
  await create(THREE);
  await lead('n2');
  await stop('n1');
  await put('n2', 'order');
  await stop('n2', 'n3');
  await start('n1');
  expect((await live('recover', '--destroyed', 'n2,n3', '--yes')).exit).toBe(0);
  await start('n2');
  await reaches('n2', { halted: { recovery: 'replaced-cluster' } });

  const endpoints = ['n2', 'n1'].map(urlOf);
  for (const role of ['client', 'admin']) {
    const client = new ClusterClient({ endpoints, token: tokenOf(role), dial: dialNode });
    await client.put(role, 'v').finally(() => client.close());
  }
  const to = {
    url: urlOf('n2'),
    token: tokenOf('client'),
    ca: null,
    timeoutMs: 5_000,
    onNotification() {},
    onClose() {},
  };
  await expect(dialNode(to)).rejects.toThrow(`it is halted in the old cluster ${CLUSTER}`);

  const both = (...words: readonly string[]) =>
    cli(
      [...words, '--url', urlOf('n1'), '--url', urlOf('n2'), '--token-file', join(root, 'admin')],
      { opensRealClusters: true },
    );
  expect((await both('doctor')).out).toMatch(
    /n2 does not serve: its data are from before.*old cluster a{32}.*n1 is in the new/s,
  );
  const rescue = join(root, 'rescue');
  expect((await both('backup', rescue, '--from', 'n2')).out).toMatch(
    /includes .* that may never have been committed/,
  );
  expect(
    (await loadBackupFile(rescue, { input: Readable.from([]), err: process.stderr })).machine.get(
      'order',
    ),
  ).not.toBeNull();

  // Without its address, the old machine is known only from its handshakes.
  const one = (...words: readonly string[]) =>
    cli([...words, '--url', urlOf('n1'), '--token-file', join(root, 'admin')], {
      opensRealClusters: true,
    });
  const finding = expect.stringMatching(
    /n2 is not a member, but runs at ws:.*refused by n1.*backup n2.backup --from n2/s,
  );
  await expect.poll(() => one('doctor')).toMatchObject({ exit: 0, out: finding });
  rmSync(rescue);
  await one('backup', rescue, '--from', 'n2');
  expect(
    (await loadBackupFile(rescue, { input: Readable.from([]), err: process.stderr })).machine.get(
      'order',
    ),
  ).not.toBeNull();
});

it('names the old machines in the preview, and advises saving all of them before a recovery', async () => {
  await create(THREE);
  await put('n1', 'order');
  await Promise.all(THREE.map((id) => has(id, 'order')));
  await stop('n1', 'n2', 'n3');
  for (const id of ['n2', 'n3']) renameSync(data(id), `${data(id)}.old`);
  for (const id of THREE) await start(id);
  expect((await live('recover', '--yes')).exit).toBe(0);
  await stop('n2', 'n3');
  for (const id of ['n2', 'n3']) {
    rmSync(data(id), { recursive: true });
    renameSync(`${data(id)}.old`, data(id));
    await start(id);
    await reaches(id, { halted: { recovery: 'replaced-cluster' } });
  }
  await reaches('n1', { leader: null });

  expect
    .soft((await live('recover')).err)
    .toMatch(/n2 {2}old, .*: its data are from before a restore or a recovery/);
  const { out } = await cli(['doctor', '--url', urlOf('n1'), '--token-file', join(root, 'admin')], {
    opensRealClusters: true,
  });
  expect.soft(out.slice(0, out.indexOf('recover --live'))).toMatch(/--from n2.*--from n3/s);
});

it('warns of a backup that fills the quota', async () => {
  configure('n1', ['n1'], { quotaBytes: 2 ** 20 });
  await start('n1');
  await reaches('n1', { role: 'leader' });
  const small = writeBackup('small');
  const large = writeBackup('large', 'larger');
  const warning = 'The keys need 1.1 MiB, but the quota is 1.0 MiB';
  expect((await live('restore', small)).err).not.toContain('quota');
  expect((await live('restore', large)).err).toContain(warning);
  expect((await live('restore', large, '--yes')).out).toContain(warning);
  const intoFolder = ['--node', 'n1=127.0.0.1:7000', '--out', join(root, 'new'), '--quota', '1MiB'];
  expect((await cli(['restore', large, ...intoFolder])).out).toContain(warning);
});

it('advises a sync through the same address after it has removed a member', async () => {
  await create(['n1', 'n2']);
  await stop('n2');
  const { out } = await live('recover', '--destroyed', 'n2', '--yes');
  expect(out).toContain(`raftkv-tui sync --cluster ./FOLDER --url ${urlOf('n1')}`);
});

it('advises a restore through the same address if no member has data', async () => {
  await create(['n1', 'n2']);
  await stop('n1', 'n2');
  rmSync(data('n1'), { recursive: true });
  await start('n1');
  expect((await live('recover', '--destroyed', 'n2')).err).toContain(
    `raftkv-tui restore FILE --live --url ${urlOf('n1')}`,
  );
});

it('reports no log conflict for a member that has only left', async () => {
  await create(['n1']);
  await call('n1', 'recovery.leave', { attempt: 'b'.repeat(32), after: 0, replaces: CLUSTER });
  expect((await live('recover')).err).toMatch(/^n1 +whole.*: it has left the old cluster$/m);
});

it('keeps a node that has left bound to its attempt, also after a restart', async () => {
  await create(['n1']);
  await call('n1', 'recovery.leave', { attempt: 'b'.repeat(32), after: 0, replaces: CLUSTER });
  await stop('n1');
  rmSync(join(data('n1'), 'disk.json'));
  await start('n1');
  expect((await status('n1')).halted).toMatchObject({
    cause: 'log-conflict',
    recovery: 'left-cluster',
  });

  const attempt = 'c'.repeat(32);
  await expect(
    call('n1', 'recovery.leave', { attempt, after: 0, replaces: CLUSTER }),
  ).rejects.toThrow('Another restore');

  const members = { members: [{ id: 'n1', url: urlOf('n1') }], learners: [], removed: [] };
  const founding = { attempt, last: null, highest: { index: 1, term: 1 }, now: 0, ...members };
  await expect(call('n1', 'recovery.found', founding)).rejects.toThrow('Another restore');
  expect(JSON.parse(readFileSync(join(data('n1'), 'format.json'), 'utf8')).format).toBe(7);
  await stop('n1');
  const record = join(data('n1'), 'recovery.json');
  writeFileSync(record, readFileSync(record, 'utf8').replace('departure', 'departurd'));
  await expect(start('n1')).rejects.toThrow('checksum');
});

it('begins an empty cluster only when every member answers without keys', async () => {
  await create(['n1', 'n2']);
  await put('n1', 'precious');
  await stop('n1', 'n2');
  const beginAfterStarting = async (id: string, { isEmptied }: { readonly isEmptied: boolean }) => {
    if (isEmptied) rmSync(data(id), { recursive: true });
    await start(id);
    return live('recover', '--empty', '--yes');
  };

  expect((await beginAfterStarting('n1', { isEmptied: true })).err).toContain(
    'no answer from n2, which may have data',
  );

  expect((await beginAfterStarting('n2', { isEmptied: false })).err).toContain('is not empty');
  await stop('n1', 'n2');
  rmSync(data('n1'), { recursive: true });
  await start('n1');
  expect((await beginAfterStarting('n2', { isEmptied: true })).out).toContain(
    'began an empty cluster',
  );
});

it('reaches every member through one address', async () => {
  await create(['n1', 'n2']);
  using calls = callsOver((to) =>
    to.url.startsWith(urlOf('n1')) ? dialNode(to) : Promise.reject(new RpcError('NO_QUORUM')),
  );
  expect((await calls.survey()).states.map(({ id }) => id)).toEqual(['n1', 'n2']);
});

it.each([
  ['recover --cluster ./prod', 'add --live'],
  ['recover --empty', '--empty needs --live'],
  ['restore file --replace --again', '--again needs --live and --replace'],
  ['restore file --replace --node n1=host1:7000 --out prod', 'leave out --replace'],
  ['recover --live --empty --destroyed n1', 'leave out --destroyed'],
  ['recover --destroyed n1', '--destroyed needs --live'],
  ['recover --live --cluster demo', 'leave out --live'],
  ['restore file --live --quota 1GiB', 'keeps the members and settings'],
])('refuses %s', async (line, advice) => {
  expect(await cli(line.split(' '))).toMatchObject({
    exit: 2,
    err: expect.stringContaining(advice),
  });
});
