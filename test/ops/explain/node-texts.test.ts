import { expect, it } from 'vitest';
import { toPublishedEvent } from '../../../src/ops/cluster/driver.ts';
import {
  actionTypeOf,
  listAwaited,
  parseLoggedCommand,
  shortageKind,
  withoutTlsHint,
} from '../../../src/ops/explain/node-texts.ts';
import { describeKvCommand } from '../../../src/store/kv/command-description.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { describeConnectError } from '../../../src/store/net/connect-problem.ts';
import { GrowthGuard } from '../../../src/store/replica/growth-guard.ts';
import { fakeEvent, fakeIds, fakeStatus } from '../../support/fake-picture.ts';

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
  const shortage = new GrowthGuard({ id: 'n1', quotaBytes, now: () => 0, readMemory, onChange: () => {} }).shortage(100);
  expect(shortage && shortageKind(shortage)).toBe(kind);
});

it('takes the field beside a sentence, and reads the sentence only without it', () => {
  const waitsFor = 'n3 has an empty disk and waits for n2, n4 to answer';
  expect(listAwaited({ ...fakeStatus('n3'), waitsFor })).toEqual(['n2', 'n4']);
  expect(listAwaited({ ...fakeStatus('n3'), waitsFor, awaitedPeers: fakeIds(1) })).toEqual(['n1']);
  expect(shortageKind({ refusesWrites: true, detail: 'quota-1 uses 1 GiB of 1 GiB', kind: 'memory' })).toBe('memory');
  expect(actionTypeOf(fakeEvent(1, 'elect n2'))).toBe('campaign');
  expect(actionTypeOf(fakeEvent(1, 'kill clients', { action: 'kill' }))).toBe('kill');
});

it('leaves the type of the action out of the events that programs read', () => {
  expect(toPublishedEvent(fakeEvent(1, 'kill n1', { action: 'kill' }))).toStrictEqual(fakeEvent(1, 'kill n1'));
});
