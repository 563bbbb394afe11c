import { expect, it } from 'vitest';
import { parseLoggedCommand, shortageKind, withoutTlsHint } from '../../../src/ops/explain/node-texts.ts';
import { describeKvCommand } from '../../../src/store/kv/command-description.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { describeConnectError } from '../../../src/store/net/connect-problem.ts';
import { StorageGrowthGuard } from '../../../src/store/replica/growth-guard.ts';

it.each([
  [{ type: 'open-session' }, { type: 'open-session' }],
  [
    { type: 'put', key: 'x', value: 'a b' },
    { type: 'put', key: 'x', value: 'a b' },
  ],
  [
    { type: 'delete', key: 'x' },
    { type: 'delete', key: 'x' },
  ],
  [
    { type: 'cas', key: 'x', expect: null, value: '1' },
    { type: 'cas', key: 'x', from: null, value: '1' },
  ],
  [
    { type: 'cas', key: 'x', expect: '', value: '1' },
    { type: 'cas', key: 'x', from: '', value: '1' },
  ],
])('parses the description of %j', (command, parsed) => {
  expect(parseLoggedCommand(describeKvCommand('', 100, command as KvCommand))).toEqual(parsed);
});

it.each(['ws://a:1', 'wss://a:1'])('drops the hint about TLS from a failed connection to %s', (url) => {
  const failure = describeConnectError(url, Object.assign(new Error('reset'), { code: 'ECONNRESET' }));
  expect(failure).toContain('TLS');
  expect(withoutTlsHint(failure)).toMatch(/\(ECONNRESET\)$/);
});

it.each([
  ['quota', 100],
  ['memory', null],
])('recognizes a shortage of %s', (kind, quotaBytes) => {
  const readMemory = () => [{ limit: 'the memory of this machine', usedBytes: 100, limitBytes: 100 }];
  const shortage = new StorageGrowthGuard({ id: 'n1', quotaBytes, now: () => 0, readMemory, onChange: () => {} }).shortage(100);
  expect(shortage && shortageKind(shortage)).toBe(kind);
});
