import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { EtcdCaller } from '../../../../src/drivers/etcd/caller.ts';
import { replayEtcdChanges } from '../../../../src/drivers/etcd/keys/replay.ts';
import { EtcdTransport, NO_CREDENTIALS } from '../../../../src/drivers/etcd/transport/transport.ts';

const header = { cluster_id: '7', member_id: '1', revision: '9' };
const kv = (revision: number, version: number) => ({
  key: btoa('k'),
  mod_revision: revision,
  version,
});
const line = (fields: object) => `${JSON.stringify({ result: { header, ...fields } })}\n`;

/**
 * The key was created at revision 2, and is `present` now. The watch sends `late` only after the
 * replay has noticed its silence.
 */
async function replay(
  present: readonly object[],
  late: object | null,
  deadlineMs: number,
  early: readonly object[] = [{ kv: kv(2, 1) }],
) {
  let watch: ServerResponse | undefined;
  const server = createServer(async (request, response) => {
    const body = await text(request);
    if (body.includes('NOPUT')) {
      return void response.write(
        line({ created: true }) + (early.length === 0 ? line({ events: [late] }) : ''),
      );
    }
    if (request.url === '/v3/watch') {
      watch = response;
      return void response.write(
        line({ created: true }) + early.map((event) => line({ events: [event] })).join(''),
      );
    }

    response.end(JSON.stringify({ header, count: present.length, kvs: present }));
    if (late !== null && body.includes('count_only')) {
      setTimeout(
        () =>
          watch?.write(line({ events: early.length === 0 ? [{ kv: kv(2, 1) }, late] : [late] })),
        400,
      );
    }
  });

  await once(server.listen(0, '127.0.0.1'), 'listening');
  const transport = new EtcdTransport(
    [`http://127.0.0.1:${(server.address() as AddressInfo).port}`],
    NO_CREDENTIALS,
  );

  onTestFinished(() => {
    transport.close();
    server.close().closeAllConnections();
  });

  const revisions: number[] = [];
  const caller = new EtcdCaller(transport, []);
  const query = { keys: { key: 'k' }, from: 1, last: 9 };
  await caller.call('Status', {});
  const isComplete = await replayEtcdChanges(caller, query, { deadlineMs }, ({ revision }) =>
    revisions.push(revision),
  );

  return { isComplete, revisions };
}

describe.each([
  ['put', [kv(5, 2)], { kv: kv(5, 2) }],
  ['delete', [], { type: 'DELETE', kv: kv(5, 0) }],
])('a replay that lacks a %s', (_, present, event) => {
  it('waits for it through a silence', async () => {
    expect(await replay(present, event, 30_000)).toEqual({ isComplete: true, revisions: [2, 5] });
  });

  it('is incomplete after the deadline', async () => {
    expect(await replay(present, null, 2_000)).toEqual({ isComplete: false, revisions: [2] });
  });
});

it('waits through a silence for a key that was both created and deleted', async () => {
  expect(await replay([], { type: 'DELETE', kv: kv(5, 0) }, 30_000, [])).toEqual({
    isComplete: true,
    revisions: [2, 5],
  });
});
