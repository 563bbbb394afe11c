/**
 * Commands that reach real nodes through one of them. The nodes' own connections are never blocked.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { dialNode } from '../../../src/client/connection/dial.ts';
import {
  dialWebSocket,
  REAL_DIAL_HOST,
  unreachableNode,
} from '../../../src/protocol/connection/connect.ts';
import { runCommand } from '../../process/run-command.ts';
import {
  call,
  configure,
  eventually,
  put,
  root,
  settled,
  setUpRealNodes,
  start,
  status,
  stop,
  THREE,
  tokenOf,
  urlOf,
} from '../../store/node/real-nodes.ts';

const FORWARDED = 'ws://forwarded.invalid/';

/** Only `FORWARDED` can be reached. It leads to the node that `pick` returns. */
function forward(pick: () => string, slowMember?: string): void {
  const spy = vi.spyOn(REAL_DIAL_HOST, 'dial').mockImplementation(async (options, take) => {
    const { url } = options;
    if (!url.startsWith(FORWARDED)) {
      throw unreachableNode(url, 'the host name is unknown (ENOTFOUND)', 'no-such-host');
    }
    // This is longer than both calls of a command for a node's status.
    if (url.endsWith(`/members/${slowMember}`)) await sleep(3_300);
    return dialWebSocket({ ...options, url: url.replace(FORWARDED, urlOf(pick())) }, take);
  });

  onTestFinished(() => spy.mockRestore());
}

const run = (...words: readonly string[]) =>
  runCommand(words, { RAFTKV_HOME: root, XDG_CONFIG_HOME: root });
const through = (...words: readonly string[]) =>
  run(...words, '--url', FORWARDED, '--token-file', join(root, 'admin'));

setUpRealNodes();
beforeEach(async () => {
  // The commands load their code in the nodes' process, which must not cause an election.
  for (const id of THREE) configure(id, THREE, { electionMs: 5_000 });
  await start(...THREE);
  await eventually(async () => {
    await call('n2', 'cluster.campaign');
    expect((await status('n2')).role).toBe('leader');
  });
  await settled();
  await put('n2', 'a');
});

describe('through the port of a follower', () => {
  it('shows, checks and saves the whole cluster, and names a node that has stopped', async () => {
    forward(() => 'n1');
    expect((await through('status')).out).toMatch(
      /3\/3 up .* n2 leads.*second hand: n2 and n3 are asked through n1\./s,
    );
    expect(await through('can-stop', 'n2')).toMatchObject({ exit: 0 });
    expect((await through('backup', join(root, 'b'), '--from', 'n3')).out).toContain('saved 1 key');
    await stop('n3');
    expect((await through('doctor')).out).toMatch(/n3 is down: .*nothing listens/);
    expect(await through('can-stop', 'n2')).toMatchObject({ exit: 1 });
  });

  it('waits for a relay that is still connecting when the call gives up', async () => {
    forward(() => 'n1', 'n3');
    const { out } = await through('status');
    expect(out).not.toContain('cannot be asked');
    expect(out).toContain('n2 and n3 are asked through n1');
  });
});

it('tells the nodes apart behind a load balancer', async () => {
  let turn = 0;
  forward(() => THREE[turn++ % 2] ?? '');
  const { nodes } = JSON.parse((await through('status', '--json')).out);
  expect(nodes).toMatchObject([{ role: 'follower' }, { role: 'leader' }, { role: 'follower' }]);
});

it("opens the cluster by a node's own folder, also while that node is down", async () => {
  expect((await run('status', '--cluster', join(root, 'n1'))).out).toContain('3/3 up');
  await stop('n1');
  expect((await run('doctor', '--cluster', join(root, 'n1'))).out).toContain('n1 is down');
});

it("relays only to members, and only with the rights of the caller's token", async () => {
  const open = async (member: string, token: string) => {
    const url = `${urlOf('n1')}members/${member}`;
    const connection = await dialNode({
      url,
      token,
      ca: null,
      timeoutMs: 5_000,
      onNotification: () => {},
      onClose: () => {},
    });
    onTestFinished(() => connection.close());
    return connection;
  };

  const asClient = await open('n3', tokenOf('client'));
  expect(await asClient.request('node.status', {}, 5_000)).toMatchObject({ id: 'n3' });
  await expect(asClient.request('node.credentials', {}, 5_000)).rejects.toMatchObject({
    kind: 'FORBIDDEN',
  });

  await expect(open('n3', tokenOf('other'))).rejects.toMatchObject({ kind: 'UNAUTHENTICATED' });
  await expect(open('n3', tokenOf('peer'))).rejects.toThrow('HTTP 404');
  await expect(open('n9', tokenOf('admin'))).rejects.toThrow('n9 is not a member according to n1');
});

it('does not claim that a node on another machine has stopped, since it may be paused', async () => {
  await stop('n3');
  expect((await run('transfer', 'n3', '--cluster', join(root, 'n1'))).err).toContain(
    'n3 is not answering',
  );
});
