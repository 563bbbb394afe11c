import { expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { findJsonComplexityProblem } from '../../../src/protocol/calls/scan.ts';
import { encodeBatch } from '../../../src/store/kv/batch-text.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';

const write = { type: 'put', key: 'k', value: '', lease: null } as const;

it.each([
  { type: 'put', key: 'k', value: '' },
  { type: 'cas', key: 'k', expect: '', value: '' },
  { type: 'transaction', compares: [], success: [write, write], failure: [] },
] as const)(
  'keeps a full page of short batches of $type within the frame that a client accepts',
  (command) => {
    const put = (sequence: number) =>
      encodeKvCommand({ ...command, request: { session: 1, sequence, acknowledged: 0 } });

    const data = encodeBatch(
      Array.from({ length: LIMITS.logPageWrites / 256 }, (_, at) => put(at + 1)),
    );

    const row = formatRaftLogRow({
      index: asLogIndex(1),
      term: asTerm(1),
      kind: 'command',
      time: asWallClockTime(1),
      data,
    });

    const bounds = { depth: LIMITS.replyFrameDepth, tokens: LIMITS.replyFrameTokens };
    expect(findJsonComplexityProblem(JSON.stringify(Array(256).fill(row)), bounds)).toBeNull();
  },
);
