import { expect, it } from 'vitest';
import { grpcMethod } from '../../../../src/protocol/etcd/services.ts';
import { WatchStream } from '../../../../src/store/net/etcd-api/watch-stream.ts';

const { requestDeserialize, requestSerialize } = grpcMethod('Watch');

/**
 * Opens a watch on a store at revision 5. Returns the progress that is reported at revisions 5, 6
 * and 7.
 */
function progressFrom(start_revision: number): readonly string[] {
  const store = { revision: 5, history: { compactedBelow: 0 } };
  const reported: string[] = [];
  const stream = new WatchStream(
    { peek: () => store as never },
    {
      follow: (_, { from }) => ({
        sentUpTo: () => Math.max(from - 1, store.revision),
        close: () => {},
      }),
    },
    {
      bufferedBytes: 0,
      whenClosed: () => {},
      fail: () => {},
      send: (revision, { created, watch_id }) => {
        if (created !== true) {
          reported.push(`${watch_id === -1 ? 'requested' : 'periodic'} ${revision}`);
        }
      },
    },
  );

  const create_request = { key: Buffer.from('k'), start_revision, progress_notify: true };
  for (const request of [{ create_request }, { progress_request: {} }]) {
    stream.receive(requestDeserialize(requestSerialize(request)));
  }

  for (; store.revision <= 7; store.revision += 1) {
    stream.answerProgress();
    stream.notifyProgress();
  }

  return reported;
}

it.each([
  [0, ['requested 5', 'periodic 5', 'periodic 6', 'periodic 7']],
  [5, ['requested 5', 'periodic 5', 'periodic 6', 'periodic 7']],
  [6, ['requested 6', 'periodic 6', 'periodic 7']],
  [7, ['requested 7', 'periodic 7']],
  [9, []],
])('reports no progress below start revision %i', (start, expected) => {
  expect(progressFrom(start)).toEqual(expected);
});
