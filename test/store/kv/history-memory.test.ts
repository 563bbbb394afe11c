import { expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { HistoryEncoder, HistoryRestorer } from '../../../src/store/kv/history-records.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';

const WRITES = 400;
const VALUE_BYTES = 10_000;

it.each(['written', 'restored'])('a %s history holds and counts each large value once', (how) => {
  const machine = new KvMachine();
  for (let index = 1; index <= WRITES; index += 1) {
    const value = String(index).padEnd(VALUE_BYTES, '.');
    machine.apply(
      asLogIndex(index),
      encodeKvCommand({ type: 'put', key: `k${index % 3}`, value, request: null }),
    );
  }

  if (how === 'restored') {
    const encoder = new HistoryEncoder(machine, 65_536);
    const restorer = new HistoryRestorer();
    for (let chunk = encoder.next(); chunk !== null; chunk = encoder.next()) restorer.add(chunk);
    restorer.finish(machine);
  }

  const { history } = machine;
  expect(history.bytes / ((WRITES - 3) * VALUE_BYTES)).toBeCloseTo(1, 1);
  machine.limitHistory(undefined, (WRITES / 2) * (VALUE_BYTES + 100));
  expect(history.compactedBelow).toBe(WRITES / 2);
  machine.limitHistory(undefined, 0);
  expect(history.bytes).toBe(0);
});

it('a history is shortened to its limits as it is read', () => {
  const machine = new KvMachine();
  for (let index = 1; index <= 30; index += 1) {
    machine.apply(
      asLogIndex(index),
      encodeKvCommand({ type: 'put', key: 'k', value: String(index), request: null }),
    );
  }

  const encoder = new HistoryEncoder(machine, 512);
  const restorer = new HistoryRestorer({ changes: 10, units: 1_000 });
  for (let chunk = encoder.next(); chunk !== null; chunk = encoder.next()) restorer.add(chunk);
  restorer.finish(machine);
  expect(machine.getAt('k', machine.compactedBelow)?.value).toBe('20');
});

it('holds no value that its key still has, in memory or from level 7 on in its file', () => {
  const machine = new KvMachine();
  const write = (command: Parameters<typeof encodeKvCommand>[0]) =>
    machine.apply(asLogIndex(machine.revision + 1), encodeKvCommand(command));
  const fileBytes = () => new HistoryEncoder(machine, 1e9).next()?.length ?? 0;
  for (let at = 0; at < 100; at += 1) {
    write({ type: 'put', key: `k${at}`, value: 'v'.repeat(at % 2 ? 2_000 : 3_000), request: null });
  }

  expect(machine.history.bytes).toBeLessThan(100 * 100);
  expect(fileBytes()).toBeGreaterThan(100 * 2_500);
  write({ type: 'raise-level', level: 7, request: null });
  expect(fileBytes()).toBeLessThan(100 * 100);
});

it('counts UTF-16 units, so that it reaches as far back for Chinese text as for English', () => {
  const [english, chinese] = ['v', '漢'].map((letter) => {
    const machine = new KvMachine();
    machine.limitHistory({ changes: 1_000, units: 50_000 });
    for (let index = 1; index <= 200; index += 1) {
      const value = letter.repeat(index % 2 ? 500 : 1_000);
      machine.apply(
        asLogIndex(index),
        encodeKvCommand({ type: 'put', key: 'k', value, request: null }),
      );
    }
    return machine.compactedBelow;
  });
  expect([english, chinese]).toEqual([167, 167]);
});
