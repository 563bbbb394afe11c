import { describe, expect, it, vi } from 'vitest';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import type { KeyRange } from '../../../src/client/transaction.ts';
import { connect } from '../../support/one-node-client.ts';

function connectWithWarnings() {
  const warn = vi.fn();
  const { kv } = connect((serve) => serve(), { runtime: { ...REAL_RUNTIME, warn } });
  return { kv, warn };
}

describe('a bound of a delete', () => {
  it.each([
    ['end', { start: 'a', end: undefined }],
    ['start', { start: undefined, end: 'b' }],
    ['end', { prefix: 'a', end: undefined }],
    ['prefix', { prefix: undefined, start: 'a', end: 'b' }],
  ])('causes one warning if %s is undefined in %o, and still deletes', async (name, given) => {
    const { kv, warn } = connectWithWarnings();
    const range = given as unknown as KeyRange;
    await kv.put('a1', '#1');

    await kv.transaction({ failure: [{ delete: range }] });
    expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(`${name} is undefined`), {
      code: 'RAFTKV_UNDEFINED_BOUND',
      detail: expect.stringContaining('null'),
    });

    expect(await kv.deleteRange(range)).toMatchObject({ deleted: 1 });
    expect(warn).toHaveBeenCalledOnce();
  });

  it('causes no warning if it is null or left out', async () => {
    const { kv, warn } = connectWithWarnings();

    await kv.deleteRange({ start: 'a', end: null });
    await kv.transaction({ success: [{ delete: { start: 'a' } }] });
    expect(warn).not.toHaveBeenCalled();
  });
});
