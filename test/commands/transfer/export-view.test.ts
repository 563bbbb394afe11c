import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { OverloadCounter } from '../../../src/base/overload-counter.ts';
import { dispatch } from '../../../src/client/call.ts';
import { parseRpcParams } from '../../../src/protocol/calls/check.ts';
import { createViewHandlers } from '../../../src/store/net/api/view-api.ts';
import { cli } from '../../cli/fake-io.ts';
import { changingStore } from '../../support/changing-store.ts';

/** A store of 2,500 keys, of which 50 change after each page. */
function storeWithViews(historyChanges: number, losesConnection = false) {
  const { cluster, machine, write } = changingStore(historyChanges, () => {});
  for (let i = 0; i < 2_500; i += 1) write(`k${i}`, 'old');
  const handlers = createViewHandlers(
    asNodeId('n1'),
    { clock: () => undefined, read: async () => {}, store: () => machine },
    (_, answer) => answer(),
    new OverloadCounter({ now: () => 0 }),
  );

  const listeners: (() => void)[] = [];
  const connection = {
    isOpen: true,
    bufferedBytes: 0,
    whenClosed: (listener: () => void) => void listeners.push(listener),
  };

  const kv = cluster.kv.wrap((call) =>
    dispatch(
      {
        'view.open': (params) =>
          handlers['view.open'](parseRpcParams('view.open', params), connection),
        'view.close': () => handlers['view.close']({}, connection),
        'view.read': async (params) => {
          const page = await handlers['view.read'](parseRpcParams('view.read', params), connection);
          for (let i = 0; i < 2_500; i += 50) write(`k${i}`, 'new');
          if (losesConnection) listeners[0]?.();
          return page;
        },
      },
      call,
    ),
  );

  return {
    cluster: { ...cluster, kv: Object.assign(kv, { range: cluster.kv.range }) },
    versions: machine.parts().versions,
  };
}

it.each(['backup -', 'export -', 'export - --format csv'])(
  '%s outlasts the history',
  async (line) => {
    const { cluster, versions } = storeWithViews(10);
    const run = await cli(line.split(' '), { cluster });
    expect(run).toMatchObject({
      exit: 0,
      err: expect.stringMatching(/2,?500 keys at revision 2500/),
    });
    expect([run.out.includes('new'), versions.pins]).toEqual([false, 0]);
  },
);

it('continues from the history when the view is lost with its connection', async () => {
  const { out } = await cli(['export', '-'], storeWithViews(100, true));
  expect(out.match(/old/g)).toHaveLength(2_500);
  expect(await cli(['export', '-'], storeWithViews(10, true))).toMatchObject({ exit: 1 });
});

it.each(['backup', 'export'])('%s reads from a store without views', async (command) => {
  const { cluster } = storeWithViews(10);
  const viewless = cluster.kv.wrap((call) =>
    dispatch({ 'view.open': () => Promise.reject(new RpcError('METHOD_NOT_FOUND')) }, call),
  );
  const run = await cli([command, '-'], {
    cluster: { ...cluster, kv: Object.assign(viewless, { range: cluster.kv.range }) },
  });
  expect(run).toMatchObject({ exit: 0, err: expect.stringMatching(/2,?500 keys/) });
});
