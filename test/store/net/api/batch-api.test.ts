import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import { createBatchHandler } from '../../../../src/store/net/api/batch-api.ts';

/** Runs a batch of puts, whose keys say how their proposals end. */
function runBatch(...keys: readonly string[]) {
  const propose = async ({ key }: { key: 'applied' | 'NOT_LEADER' | 'UNKNOWN_OUTCOME' }) => {
    if (key !== 'applied') throw new RpcError(key, {});
    return { reply: { type: 'put', revision: 7 }, at: { index: 9, term: 2 } };
  };

  const run = (
    _method: string,
    _params: unknown,
    _kind: string,
    runHere: (deadlineMs: number) => unknown,
  ) => runHere(1_000);

  const writes = keys.map((key) => ({ method: 'kv.put', params: { key, value: '' } }));
  return createBatchHandler({ propose } as never, { run } as never)(
    { writes } as never,
    {} as never,
  );
}

it('refuses a batch as a whole only if all of its writes were refused', async () => {
  const failure = (kind: 'NOT_LEADER' | 'UNKNOWN_OUTCOME') => ({
    error: { code: new RpcError(kind, {}).code },
  });
  await expect(runBatch('NOT_LEADER', 'NOT_LEADER')).rejects.toMatchObject({ kind: 'NOT_LEADER' });
  await expect(runBatch('applied', 'NOT_LEADER')).resolves.toMatchObject({
    responses: [{ result: { revision: 7 } }, failure('NOT_LEADER')],
  });
  await expect(runBatch('UNKNOWN_OUTCOME', 'NOT_LEADER')).resolves.toMatchObject({
    responses: [failure('UNKNOWN_OUTCOME'), failure('NOT_LEADER')],
  });
});
