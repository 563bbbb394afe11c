/** Real nodes in this process, through the cases of docs/decisions/0017-one-disk.md. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClusterClient } from '../../../../src/client/cluster-client.ts';
import { planFromFolders } from '../../../../src/store/offline/recovery/survivors.ts';
import { nodeFsDisk } from '../../../../src/store/storage/node-disk.ts';
import { copyLiveFolder, removeLiveFolder } from '../../../support/live-folder.ts';
import {
  call,
  callLeader,
  configure,
  create,
  eventually,
  has,
  lead,
  ports,
  put,
  reaches,
  root,
  settled,
  setUpRealNodes,
  start,
  status,
  stop,
  THREE,
  tokenOf,
  urlOf,
} from '../real-nodes.ts';

setUpRealNodes();

const data = (folder: string): string => join(root, folder, 'data');
const save = (id: string): void => copyLiveFolder(data(id), join(root, `${id}-saved`));
const copyOf = async (id: string, peer: string) =>
  (await status(id)).links.find((link) => link.peer === peer)?.refusedCopy;

function revert(id: string): void {
  rmSync(data(id), { recursive: true });
  renameSync(join(root, `${id}-saved`), data(id));
}

/** Waits until `id` has saved what `peer` reports in its present run. */
const knows = (id: string, peer: string) =>
  eventually(() => {
    const read = (node: string, name: string) =>
      JSON.parse(readFileSync(join(data(node), name), 'utf8'));
    expect(read(id, 'peer-disks.json').peers[peer].run.id).toBe(
      read(peer, 'disk.json').history.runs.at(-1).id,
    );
  });

async function expectUntouched(): Promise<void> {
  await settled();
  await put('n1', 'afterwards');
  for (const id of THREE) {
    await has(id, 'afterwards');
    const { halted, outdatedDisk, links } = await status(id);
    expect(
      [halted, outdatedDisk, ...links.map((link) => link.refusedCopy)].filter(Boolean),
    ).toEqual([]);
  }
}

describe('a copy of a member', () => {
  it('is refused after a move, also while the member is down and after a restart', async () => {
    await create(THREE);
    await lead('n1');
    await stop('n3');
    const oldUrl = urlOf('n3');
    copyLiveFolder(join(root, 'n3'), join(root, 'old'));
    ports.delete('n3');
    configure('n3', THREE);
    await eventually(() => callLeader('cluster.updateMember', { id: 'n3', url: urlOf('n3') }));
    await start('n3');
    await expectUntouched();
    await knows('n1', 'n3');
    await knows('n2', 'n3');

    await start('old');
    await reaches('old', { leader: null, halted: { cause: 'second-copy', address: urlOf('n3') } });
    await eventually(async () =>
      expect(await copyOf('n1', 'n3')).toMatchObject({
        kind: 'second',
        copy: { url: oldUrl },
        member: { url: urlOf('n3') },
      }),
    );
    await lead('n1');
    await stop('n3', 'old');
    await start('old');
    // The leader tries the old address too, and gives no leave to refill there.
    await reaches('n1', {
      links: [
        { peer: 'n2' },
        {
          peer: 'n3',
          failure: expect.stringContaining('n3 does not serve'),
          failureKind: 'halted',
        },
      ],
    });
    await stop('n2');
    await expect(
      call('n1', 'kv.put', { key: 'lost', value: '', deadlineMs: 700 }),
    ).rejects.toThrow();
    expect(await status('old')).toMatchObject({
      halted: { cause: 'older-disk', address: urlOf('n3') },
    });
    await start('n2', 'n3');
    await has('n3', 'afterwards');
    expect((await status('n3')).outdatedDisk).toBeUndefined();
  }, 60_000);

  it('does not displace the running node from which it was cloned', async () => {
    await create(THREE);
    await knows('n1', 'n3');
    await knows('n2', 'n3');
    copyLiveFolder(join(root, 'n3'), join(root, 'clone'));
    const config = JSON.parse(readFileSync(join(root, 'n3', 'node.json'), 'utf8'));
    urlOf('clone');
    writeFileSync(
      join(root, 'clone', 'node.json'),
      JSON.stringify({ ...config, listen: { ...config.listen, port: ports.get('clone') } }),
    );

    await start('clone');
    await reaches('clone', { halted: { cause: expect.stringMatching(/second-copy|older-disk/) } });
    await eventually(async () =>
      expect(await copyOf('n1', 'n3')).toMatchObject({ kind: 'second' }),
    );

    await put('n3', 'k');
    expect((await status('n3')).halted).toBeUndefined();
  }, 60_000);
});

describe('a disk that went back in time', () => {
  /** Leaves all nodes stopped, with a write that only n1 still has. */
  async function loseWriteOfN3(): Promise<void> {
    await stop('n2');
    await put('n1', 'precious');
    await reaches('n1', { keys: 1 });
    await put('n1', 'later');
    await stop('n1', 'n3');
    revert('n3');
  }

  it('gives no vote if a peer has seen a later start, and is filled again once the others run', async () => {
    await create(THREE);
    await stop('n3');
    save('n3');
    await start('n3');
    await knows('n2', 'n3');
    await loseWriteOfN3();
    await start('n2', 'n3');
    await reaches('n3', { halted: { cause: 'older-disk', peer: 'n2' } });
    await eventually(async () => expect(await copyOf('n2', 'n3')).toMatchObject({ kind: 'older' }));
    expect((await status('n2')).leader).toBeNull();
    await start('n1');
    await reaches('n3', {
      repairing: false,
      keys: 2,
      outdatedDisk: { keptIn: expect.stringContaining(data('n3')) },
    });

    expect(readdirSync((await status('n3')).outdatedDisk?.keptIn ?? '')).toEqual(
      expect.arrayContaining(['wal', 'peer-disks.json']),
    );

    await stop('n1');
    await has('n3', 'precious');
  }, 60_000);

  it('is noticed within one run, and remembers that without the peer until an operator trusts it', async () => {
    await create(THREE);
    await lead('n1');
    save('n3');
    await loseWriteOfN3();
    await start('n1', 'n3');
    await reaches('n3', { halted: { cause: 'older-disk', peer: 'n1' } });
    await stop('n1', 'n3');
    const { nodes } = await planFromFolders(
      new Map(['n1', 'n3'].map((id) => [id, data(id)])),
      THREE,
    );

    expect(nodes.map(({ state }) => state)).toEqual(['whole', 'damaged']);
    await start('n3');
    expect((await status('n3')).halted).toMatchObject({ cause: 'older-disk', peer: 'n1' });
    expect(await call('n3', 'node.trustDisk')).toEqual({ lifted: true });
    expect((await status('n3')).halted).toBeUndefined();
    await stop('n3');
    await start('n3');
    expect(await call('n3', 'node.trustDisk')).toEqual({ lifted: false });
  }, 60_000);

  // The image has the mark of a new cluster, so the node voted without asking the members.
  it('gives no vote as an image of its first start', async () => {
    await create(THREE);
    await knows('n2', 'n3');
    mkdirSync(join(root, 'n3-saved'));
    writeFileSync(join(root, 'n3-saved', 'first-start'), 'new cluster\n');
    await loseWriteOfN3();
    await start('n2', 'n3');
    await reaches('n3', { halted: { cause: 'older-disk', peer: 'n2' } });
    await start('n1');
    await has('n3', 'precious');
  }, 60_000);

  it('heals in a cluster of two', async () => {
    await create(['n1', 'n2']);
    await lead('n1');
    save('n2');
    await put('n1', 'precious');
    await stop('n2');
    revert('n2');
    await start('n2');
    await reaches('n2', { outdatedDisk: {}, repairing: false, keys: 1 });
  }, 60_000);

  it('halts the intact node, with its data, if no peer could know', async () => {
    await create(THREE);
    await lead('n1');
    await stop('n2');
    await put('n1', 'first');
    save('n3');
    await put('n1', 'precious');
    await put('n1', 'later');
    await stop('n1', 'n3');
    revert('n3');
    await start('n2', 'n3');
    await put('n2', 'other');
    for (const _start of ['first', 'second']) {
      await start('n1');
      await reaches('n1', {
        halted: { cause: 'log-conflict', detail: expect.stringContaining('refill n1') },
      });
      await eventually(async () =>
        expect(
          await call('n1', 'kv.range', { consistency: 'stale', diverged: true }),
        ).toMatchObject({
          kvs: [{ key: 'first' }, { key: 'later' }, { key: 'precious' }],
        }),
      );
      await expect(call('n1', 'kv.get', { key: 'precious', consistency: 'stale' })).rejects.toThrow(
        /does not serve/,
      );
      await stop('n1');
    }

    await put('n2', 'continues');
  }, 60_000);
});

describe('a folder of a rehearsal', () => {
  it('does not stop the intact majority, and keeps the writes that only it has', async () => {
    await create(THREE);
    await stop(...THREE);
    for (const id of THREE) save(id);
    await start(...THREE);
    await put('n3', 'rehearsed');
    await stop(...THREE);
    copyLiveFolder(data('n3'), join(root, 'rehearsal'));
    for (const id of THREE) revert(id);
    await start(...THREE);
    await put('n3', 'precious');
    for (const id of ['n1', 'n2']) await knows(id, 'n3');
    await stop(...THREE);
    renameSync(join(root, 'rehearsal'), join(root, 'n3-saved'));
    revert('n3');
    await start('n3', 'n1', 'n2');
    await has('n1', 'precious');
    await eventually(async () => expect(await copyOf('n1', 'n3')).toMatchObject({ kind: 'older' }));
    await put('n1', 'afterwards');
    expect(readdirSync(data('n3')).filter((name) => name.startsWith('old-'))).toEqual([]);
  }, 60_000);
});

describe('a cluster that starts again from empty disks', () => {
  it('is refused by a running client and by the real disks, which come back whole', async () => {
    const lifeOf = (id: string) =>
      eventually(async () => (await status(id)).life ?? expect.fail(`${id} has no life`));
    await create(THREE);
    const [life] = await Promise.all(THREE.map(lifeOf));
    const client = new ClusterClient({ endpoints: THREE.map(urlOf), token: tokenOf('client') });
    onTestFinished(() => client.close());
    await client.put('precious', '1');
    await stop(...THREE);
    for (const id of THREE) renameSync(data(id), join(root, `${id}-saved`));
    await create(THREE);
    expect(await Promise.all(THREE.map(lifeOf))).not.toContain(life);
    // On a busy machine, a call may end before the client has connected again.
    const answers: unknown[] = [];
    const read = async () => answers.push(await client.get('precious', { deadlineMs: 1_000 }));
    await eventually(() => expect(read()).rejects.toThrow('started again from empty disks'));
    expect(answers).toEqual([]);

    await stop('n1');
    revert('n1');
    await start('n1');
    const refusal = expect.stringContaining('hold different stores');
    await reaches('n1', { life, links: [{ refusal }, { refusal }] });
    expect((await status('n1')).halted).toBeUndefined();
    await stop('n2');
    revert('n2');
    await start('n2');
    expect((await client.get('precious', { deadlineMs: 20_000 })).kv?.value).toBe('1');
  }, 60_000);
});

describe('the files of the guard', () => {
  const edit = (id: string, name: string, change: (text: string) => string): void =>
    writeFileSync(join(data(id), name), change(readFileSync(join(data(id), name), 'utf8')));

  it.each([
    ['its own', 0],
    ["the leader's", 60],
  ])(
    'name a new term before %s snapshot may replace its entries',
    async (_, missedWrites) => {
      const write = async (count: number): Promise<void> => {
        for (let each = 0; each < count; each += 1) await put('n1', `k${each}`);
      };
      const files = () =>
        readdirSync(join(data('n3'), 'snap')).filter((name) => !name.endsWith('.tmp'));
      const snapshots = () => files().filter((name) => name.endsWith('.snap'));
      const draft = join(data('n3'), 'peer-disks.json.tmp');
      for (const id of THREE) configure(id, THREE, { snapshotEntries: 20 });
      await start(...THREE);
      await settled();
      await lead('n2');
      await stop('n3');
      const create = nodeFsDisk.create.bind(nodeFsDisk);
      const failing = vi
        .spyOn(nodeFsDisk, 'create')
        .mockImplementation((path, done) =>
          path === draft ? done(new Error('no room'), null) : create(path, done),
        );
      onTestFinished(() => failing.mockRestore());
      await lead('n1');
      await write(missedWrites);
      await start('n3');
      await reaches('n3', { leader: 'n1' });
      await write(30);
      await reaches('n3', { snapshotFailure: { count: expect.any(Number) } });
      expect(snapshots()).toEqual([]);
      // Each further attempt names its history first, and deletes it when it fails.
      await eventually(() => expect(files()).toEqual([]));

      failing.mockRestore();
      await write(50);
      await eventually(() => expect(snapshots()).not.toEqual([]));
      const stored = JSON.parse(readFileSync(join(data('n3'), 'peer-disks.json'), 'utf8'));
      // Until a received snapshot is installed, its terms are stored beside those of the log.
      expect((stored.incoming ?? stored.lineage).at(-1)[0]).toBe((await status('n1')).term);
    },
    60_000,
  );

  it('are ignored if a digit has changed, and a verdict that release 0.4.0 has stored is judged again', async () => {
    await create(THREE);
    await knows('n1', 'n2');
    await stop(...THREE);
    edit('n1', 'peer-disks.json', (text) => text.replaceAll('"term":', '"term":9'));
    edit('n3', 'disk.json', (text) => {
      const { clusterId, history } = JSON.parse(text);
      return JSON.stringify({ clusterId, history, halt: { cause: 'older-disk', peer: 'n1' } });
    });
    await start(...THREE);
    await expectUntouched();
  }, 60_000);
});

describe('lost files', () => {
  it('halt a leader, which keeps its data for a backup and leaves the folder alone', async () => {
    await create(THREE);
    await lead('n1');
    await put('n1', 'kept');
    removeLiveFolder(data('n1'));
    await reaches('n1', { role: 'follower', leader: null, halted: { cause: 'files-removed' } });
    await expect(call('n1', 'kv.put', { key: 'k', value: '', forward: false })).rejects.toThrow(
      /backup FILE --from n1/,
    );

    await put('n2', 'without n1');
    expect(await call('n1', 'view.openStale')).toMatchObject({ count: 1 });
    await stop('n1');
    expect(existsSync(data('n1'))).toBe(false);
    await start('n1');
    await has('n1', 'without n1');
  }, 60_000);
});

describe('two full disks of three', () => {
  /**
   * Starts a cluster in which n1 has stored a write that the logs of n2 and n3 cannot. `fits` says
   * which of their writes succeed.
   */
  async function blockLeader(fits: (end: number, sizeBytes: number) => boolean): Promise<void> {
    let isFull = false;
    const { open } = nodeFsDisk;
    const spy = vi.spyOn(nodeFsDisk, 'open').mockImplementation((path, done) =>
      open(path, (...[error, file]) => {
        if (error !== null) return done(error, null);
        for (const name of /n[23]\/data\/wal/.test(path)
          ? (['write', 'writeDurably'] as const)
          : []) {
          const write = file[name].bind(file);
          file[name] = (bytes, at, written) =>
            isFull && !fits(at + bytes.length, statSync(path).size)
              ? setImmediate(written, Object.assign(new Error('full'), { code: 'ENOSPC' }))
              : write(bytes, at, written);
        }
        done(null, file);
      }),
    );

    onTestFinished(() => spy.mockRestore());
    await create(THREE);
    await lead('n1');
    await put('n1', 'old');
    isFull = true;
    const large = { key: 'large', value: 'x'.repeat(900_000), deadlineMs: 200 };
    await expect(call('n1', 'kv.put', large)).rejects.toMatchObject({ kind: 'UNKNOWN_OUTCOME' });
  }

  it('drop the write that holds up deletes', async () => {
    await blockLeader((end, sizeBytes) => end <= sizeBytes);
    await eventually(() => call('n2', 'kv.delete', { key: 'old', deadlineMs: 500 }));
    await reaches('n1', { role: 'leader', keys: 0 });
    await expect(call('n1', 'kv.put', { key: 'k', value: '' })).rejects.toThrow(
      'The disks of n2, n3 are full',
    );
    await call('n1', 'kv.delete', { key: 'old' });
  }, 60_000);

  it('keep their leader, and with it reads, if they can store nothing at all', async () => {
    await blockLeader(() => false);
    await eventually(async () => expect((await status('n1')).commitWaitMs).toBeGreaterThan(2_000));
    expect((await status('n1')).role).toBe('leader');
    await has('n1', 'old');
  }, 60_000);
});

describe('no alarm', () => {
  it('for restarts, a wiped disk, deleted histories, a folder behind a link, or a stopped cluster that is put back whole', async () => {
    await create(THREE);
    await put('n1', 'k');
    await stop(...THREE);
    for (const id of THREE) save(id);
    await start(...THREE);
    await expectUntouched();
    await stop('n2');
    rmSync(data('n2'), { recursive: true });
    await start('n2');
    await expectUntouched();
    await stop('n3');
    rmSync(join(data('n3'), 'disk.json'));
    renameSync(data('n3'), join(root, 'volume'));
    symlinkSync(join(root, 'volume'), data('n3'));
    await start('n3');
    await expectUntouched();
    await stop(...THREE);
    for (const id of THREE) revert(id);
    await start(...THREE);
    await expectUntouched();
  }, 60_000);

  it('for the real disks after a start without them', async () => {
    await create(THREE);
    await put('n1', 'k');
    await stop('n2', 'n3');
    for (const id of ['n2', 'n3']) renameSync(data(id), join(root, `${id}-saved`));
    await start('n2', 'n3');
    await reaches('n2', { waitsFor: expect.stringContaining('2 of 3 disks are empty') });
    await stop('n2', 'n3');
    for (const id of ['n2', 'n3']) revert(id);
    await start('n2', 'n3');
    await expectUntouched();
  }, 60_000);
});
