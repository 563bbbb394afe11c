import { Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asMillis } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { pause } from '../../../../src/base/wait.ts';
import { ClientFilter } from '../../../../src/protocol/fault/client-filter.ts';
import {
  CallAdmission,
  DEFAULT_ADMISSION_LIMITS,
} from '../../../../src/store/net/call-admission.ts';
import { ClientTable } from '../../../../src/store/net/clients/client-table.ts';
import { ConnectionTable } from '../../../../src/store/net/connection-table.ts';
import { EtcdConnection } from '../../../../src/store/net/etcd-api/connection.ts';

const clients = new ClientTable(new ClientFilter(createSeededRandom(1)), () => false, realClock);

/** A connection to a node that runs one call at a time, on fake timers. */
function connectToBusyNode() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const after = (ms: number, run: () => void) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  };

  const clock = {
    now: () => asMillis(performance.now()),
    soon: (run: () => void) => void after(1, run),
    after,
  };

  const admission = new CallAdmission(
    { ...DEFAULT_ADMISSION_LIMITS, calls: [1, 1], reservedCalls: 0 },
    clock,
  );

  const rules = {
    clients,
    clock: realClock,
    tokens: { roleOf: () => null, nameOf: () => null, limitsOf: () => undefined },
    needsLogin: false,
    needsTls: false,
  };

  const connection = new EtcdConnection(new Socket(), rules, admission, new ConnectionTable());
  return { admission, connection };
}

it('lets calls wait in their order for as long as the queue advances', async () => {
  const { connection } = connectToBusyNode();
  const order: number[] = [];
  const calls = Array.from({ length: 30 }, (_, at) =>
    connection.admit(0, () => pause(700).then(() => order.push(at))),
  );
  await Promise.all([...calls, vi.advanceTimersByTimeAsync(25_000)]);
  expect(order).toEqual([...calls.keys()]);
});

it('lets calls wait for a busy node: a single one for a while, a message of a stream until it has room', async () => {
  const { admission, connection } = connectToBusyNode();
  const slow = Promise.withResolvers<void>();
  const outcomes: string[] = [];
  const note = (call: Promise<string>) =>
    call.catch(({ message }) => message).then((text) => outcomes.push(text));
  void connection.admit(0, () => slow.promise);
  void note(connection.admit(0, async () => 'early'));
  void note(connection.admitMessage(async () => 'message'));
  for (let count = 0; count < 600; count += 1) void note(connection.admit(0, async () => 'early'));
  await vi.advanceTimersByTimeAsync(4_900);
  expect(outcomes).toEqual([]);
  await vi.advanceTimersByTimeAsync(600);
  void note(connection.admit(0, async () => 'late'));
  await vi.advanceTimersByTimeAsync(1_000);
  expect(outcomes.splice(0)).toEqual(Array(601).fill('etcdserver: too many requests'));
  slow.resolve();
  await vi.advanceTimersByTimeAsync(100);
  expect([outcomes.sort(), admission.calls]).toEqual([['late', 'message'], 0]);
});

it('refuses a login without TLS where other machines can reach the port', () => {
  const admission = new CallAdmission(DEFAULT_ADMISSION_LIMITS, {
    now: () => asMillis(0),
    soon: () => {},
    after: () => () => {},
  });

  const rules = {
    clients,
    clock: realClock,
    tokens: { roleOf: () => 'client' as const, nameOf: () => 'client', limitsOf: () => undefined },
    needsLogin: true,
    needsTls: true,
  };

  const connection = new EtcdConnection(new Socket(), rules, admission, new ConnectionTable());
  expect(() => connection.login('token')).toThrow('needs TLS');
  expect(() => connection.authenticate('token')).toThrow('needs TLS');
});
