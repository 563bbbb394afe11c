/**
 * Fails a test file that leaves a timer, socket or process behind. Files share their worker, so a
 * leak would otherwise fail some later file.
 */
import { createHook } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { afterAll, vi } from 'vitest';

const KINDS = new Map([
  ['Timeout', 'timer'],
  ['TCPWRAP', 'socket'],
  ['TCPSERVERWRAP', 'server'],
  ['PIPESERVERWRAP', 'server'],
  ['PROCESSWRAP', 'process'],
]);
/** Sockets and processes that were told to end need a moment. */
const GRACE_MS = Number(process.env['LEAK_GRACE_MS'] ?? 10_000);

const open = new Map<number, Pick<Error, 'message' | 'stack'>>();
let hasSpawned = false;
const hook = createHook({
  trackPromises: false,
  init(id, type) {
    const kind = KINDS.get(type);
    // Taking a stack is slow, and that of a socket hardly ever reaches beyond Node and ws.
    if (kind !== undefined) open.set(id, kind === 'socket' ? { message: kind } : new Error(kind));
    hasSpawned ||= kind === 'process';
  },
  destroy: (id) => void open.delete(id),
}).enable();

/** Detached processes inherit it, which identifies them where there is a /proc. */
const mark = randomUUID();
process.env['TEST_FILE_MARK'] = mark;

function markedProcesses(): string[] {
  const pids = existsSync('/proc') ? readdirSync('/proc').filter((name) => /^\d+$/.test(name)) : [];
  return pids.flatMap((pid) => {
    try {
      if (!readFileSync(`/proc/${pid}/environ`).includes(mark)) return [];
      return `process ${readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')}`;
    } catch {
      return [];
    }
  });
}

function describe({ message: kind, stack = '' }: Pick<Error, 'message' | 'stack'>): string[] {
  const frames = stack.split('\n').slice(2);
  const caller = frames.find((frame) => !/node:|node_modules|<anonymous>\)/.test(frame));
  // Vitest and this check have timers of their own, and that of `AbortSignal.timeout` cannot be
  // cancelled.
  const isForeign =
    caller === undefined || frames.some((frame) => /no-leaks\.ts|AbortSignal\.timeout/.test(frame));
  return kind === 'timer' && isForeign ? [] : [`${kind} ${caller?.trim() ?? ''}`];
}

// Hooks run in reverse order, so this one follows those of the file.
afterAll(async () => {
  const fakeTimers = vi.isFakeTimers() ? ['fake timers'] : [];
  vi.useRealTimers();

  // Node reports the end of a resource in the next turn.
  await nextTurn();
  const findLeaks = () => [
    ...[...open.values()].flatMap(describe),
    ...(hasSpawned ? markedProcesses() : []),
  ];

  const deadline = performance.now() + GRACE_MS;
  let found = findLeaks();
  while (found.length > 0 && performance.now() < deadline) {
    await sleep(10);
    found = findLeaks();
  }

  hook.disable();
  const leaks = new Set([...fakeTimers, ...found]);
  if (leaks.size > 0) throw new Error(`left behind: ${[...leaks].join('; ')}`);
}, GRACE_MS + 30_000);
