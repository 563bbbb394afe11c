import { expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { encodeBatch } from '../../../src/store/kv/batch-text.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import { findJsonComplexityProblem } from '../../../src/store/wire/scan.ts';

it('keeps a full page of batches of short writes within the frame that a client accepts', () => {
  const put = (sequence: number) =>
    encodeKvCommand({
      type: 'put',
      key: 'k',
      value: '',
      request: { session: 1, sequence, acknowledged: 0 },
    });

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
});
