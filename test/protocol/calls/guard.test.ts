import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LIMITS } from '../../../src/base/limits.ts';
import { CLIENT_FRAME_LIMITS, parseRpcFrame } from '../../../src/protocol/calls/guard.ts';
import { findJsonComplexityProblem } from '../../../src/protocol/calls/scan.ts';

const guard = (text: string): ReturnType<typeof parseRpcFrame> =>
  parseRpcFrame(text, CLIENT_FRAME_LIMITS);

describe('a frame', () => {
  it('passes as it is when it is one call', () => {
    const call = { jsonrpc: '2.0', id: 1, method: 'kv.get', params: { key: '"\\"{[' } };
    expect(guard(JSON.stringify(call))).toEqual({ type: 'calls', batch: false, calls: [call] });
  });

  it('passes without id, as a notification, and without params', () => {
    expect(guard('{"jsonrpc":"2.0","method":"m"}')).toMatchObject({ type: 'calls' });
  });

  it('passes with an empty list as params, also in a batch', () => {
    const call = { jsonrpc: '2.0', id: 1, method: 'm', params: [] };
    const calls = [{ ...call, params: {} }];

    expect(guard(JSON.stringify(call))).toEqual({ type: 'calls', batch: false, calls });
    expect(guard(JSON.stringify([call]))).toEqual({ type: 'calls', batch: true, calls });
  });

  it('passes as a batch, notifications among the calls', () => {
    const batch = [
      { jsonrpc: '2.0', id: 1, method: 'a' },
      { jsonrpc: '2.0', method: 'b' },
      { jsonrpc: '2.0', method: 'b' },
      { jsonrpc: '2.0', id: '1', method: 'a' },
    ];
    expect(guard(JSON.stringify(batch))).toEqual({ type: 'calls', batch: true, calls: batch });
  });

  it.each([
    [
      '[{"jsonrpc":"2.0","id":1,"method":"a"},{"jsonrpc":"2.0","method":"b"},{"jsonrpc":"2.0","id":1,"method":"c"}]',
    ],
    ['[{"jsonrpc":"2.0","id":"x","method":"a"},{"jsonrpc":"2.0","id":"x","method":"c"}]'],
  ])('passes when two ids are the same, since each call is answered: %s', (text) => {
    expect(guard(text)).toEqual({ type: 'calls', batch: true, calls: JSON.parse(text) });
  });

  it('that is a batch has an answer of its own for each member that is no call', () => {
    expect(
      guard('[1,{"jsonrpc":"2.0","id":7,"method":"m"},{"jsonrpc":"2.0","id":8,"method":5}]'),
    ).toMatchObject({
      calls: [{ id: 7 }],
      refused: [
        { id: null, kind: 'INVALID_REQUEST' },
        { id: 8, kind: 'INVALID_REQUEST' },
      ],
    });
  });

  it('is answered under its own id where that can be read', () => {
    expect(guard('{"jsonrpc":"2.0","id":"q","method":"m","params":[1]}')).toMatchObject({
      id: 'q',
      kind: 'INVALID_PARAMS',
    });
    expect(guard('{"jsonrpc":"2.0","id":{},"method":"m"}')).toMatchObject({
      id: null,
      kind: 'INVALID_REQUEST',
    });
  });

  it.each([
    ['{"jsonrpc":"2.0","id":1,"result":null}', 'replies'],
    [
      '[{"jsonrpc":"2.0","id":1,"result":1},{"jsonrpc":"2.0","id":2,"error":{"code":-32001,"message":"m"}}]',
      'replies',
    ],
    ['{"jsonrpc":"2.0","id":1,"result":1,"error":{"code":1,"message":"m"}}', 'refused'],
    ['{"jsonrpc":"2.0","id":1,"error":{"code":"1","message":"m"}}', 'refused'],
    ['{"jsonrpc":"2.0","id":1,"error":null}', 'refused'],
    ['{"id":1,"result":1}', 'refused'],
    ['[{"jsonrpc":"2.0","id":1,"result":1},{"jsonrpc":"2.0","id":2,"method":"m"}]', 'calls'],
  ])('%s is told apart: %s', (text, type) => {
    expect(guard(text).type).toBe(type);
  });

  it('never makes the guard throw', async () => {
    const pieces = fc.constantFrom(
      '{',
      '}',
      '[',
      ']',
      ',',
      ':',
      '"',
      '\\',
      '\\"',
      'null',
      '1e400',
      '"jsonrpc"',
      '"2.0"',
      '"id"',
      '"method"',
      '\0',
      '\ud800',
    );

    await fc.assert(
      fc.property(
        fc.oneof(
          fc.array(pieces, { maxLength: 60 }).map((all) => all.join('')),
          fc.json(),
          fc.string(),
        ),
        (text) => {
          guard(text);
        },
      ),
      { numRuns: 2_000 },
    );
  });

  it('of any JSON within the bounds is refused for its envelope at most, never for its shape', async () => {
    await fc.assert(
      fc.property(fc.json({ maxDepth: 8 }), (text) => {
        const guarded = guard(text);
        if (guarded.type === 'refused') {
          expect(guarded).toMatchObject({ kind: 'INVALID_REQUEST', fatal: false });
        } else {
          expect(guarded).toMatchObject({ type: 'calls', calls: [], refused: expect.anything() });
        }
      }),
    );
  });
});

/** The plain way to see the depth of a value. */
function depthOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  return 1 + Math.max(0, ...Object.values(value).map(depthOf));
}

describe('the look at the shape', () => {
  it('sees the depth that the parser sees', async () => {
    await fc.assert(
      fc.property(fc.json({ maxDepth: 6 }), (text) => {
        const depth = depthOf(JSON.parse(text));
        expect(findJsonComplexityProblem(text, { depth, tokens: 1e6 })).toBeNull();
        if (depth > 0) {
          expect(findJsonComplexityProblem(text, { depth: depth - 1, tokens: 1e6 })).toBe(
            'too-deep',
          );
        }
      }),
    );
  });

  it('is not fooled by brackets and quotes within strings', async () => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom('\\', '"', '[', '{', ':', 'x', '\n')), (parts) => {
        expect(
          findJsonComplexityProblem(JSON.stringify([parts.join('')]), { depth: 1, tokens: 3 }),
        ).toBeNull();
      }),
    );
  });

  it('counts tokens to the last one', () => {
    expect(findJsonComplexityProblem('[1,2,{"a":"b"}]', { depth: 2, tokens: 9 })).toBeNull();
    expect(findJsonComplexityProblem('[1,2,{"a":"b"}]', { depth: 2, tokens: 8 })).toBe(
      'too-many-tokens',
    );
  });

  it.each(['[', ']', '{"a', '"', '"\\"', '[]]'])('finds %j unbalanced', (text) => {
    expect(findJsonComplexityProblem(text, { depth: 9, tokens: 99 })).toBe('unbalanced');
  });

  it('lets a frame be exactly as deep as it may', () => {
    const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
    expect(guard(nested(LIMITS.frameDepth))).toMatchObject({
      refused: [{ detail: 'a call is an object' }],
    });
    expect(guard(nested(LIMITS.frameDepth + 1))).toMatchObject({ fatal: true });
  });
});
