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
  const values = Array.from(
    { length: WRITES },
    (_, at) => history.packedChangeOf(at + 1, 0).values ?? [],
  ).flat();

  expect(new Set(values.filter((value) => value !== '')).size).toBe(WRITES);
  expect(history.bytes / (WRITES * VALUE_BYTES)).toBeCloseTo(1, 1);
  machine.limitHistory(undefined, history.bytes / 2 + VALUE_BYTES / 2);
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
