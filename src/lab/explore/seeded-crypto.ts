/**
 * Seeded forms of the functions from which programs take their ids. Each first calls the original,
 * which checks the arguments.
 */
import { propertiesOf } from '../../base/properties.ts';
import type { RandomSource } from '../../base/random.ts';
import type { ProgramTimers } from './program-timers.ts';

/**
 * Packages such as nanoid fill a larger pool, which outlives the run. Seeded bytes in it would
 * repeat ids in later runs and in the code after `explore`, so they stay random.
 */
const MAX_SEEDED_BYTES = 64;

interface Caller {
  readonly idRandom: RandomSource;
  readonly timers: ProgramTimers;
}

type Original = (...args: unknown[]) => unknown;
type Seeded = (caller: Caller, args: unknown[], original: Original) => unknown;

/** `offset` and `size` count elements. */
function overwrite(
  random: RandomSource,
  target: unknown,
  offset: unknown = 0,
  size?: unknown,
): unknown {
  const all = ArrayBuffer.isView(target)
    ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
    : new Uint8Array(target as ArrayBuffer);
  const unit = Number(propertiesOf(target)['BYTES_PER_ELEMENT'] ?? 1);
  const bytes = all
    .subarray(Number(offset) * unit)
    .subarray(0, size === undefined ? undefined : Number(size) * unit);
  if (bytes.length <= MAX_SEEDED_BYTES) bytes.set(bytes.map(() => random.integer(0, 256)));
  return target;
}

/** In `pattern`, x is any hexadecimal digit, and y is the variant. */
function drawUuid(random: RandomSource, pattern: string): string {
  return pattern.replace(/[xy]/g, (digit) =>
    (digit === 'x' ? random.integer(0, 16) : random.integer(8, 12)).toString(16),
  );
}

/** With a callback, Node would use its thread pool, which cannot finish during a run. */
function withOptionalCallback(seeded: Seeded): Seeded {
  return (caller, args, original) => {
    const callback = args.at(-1);
    if (typeof callback !== 'function') return seeded(caller, args, original);
    return void caller.timers.set('immediate', callback as Original, 0, [
      null,
      seeded(caller, args.slice(0, -1), original),
    ]);
  };
}

const randomUUID: Seeded = ({ idRandom }, args, original) => {
  original(...args);
  return drawUuid(idRandom, 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx');
};

export const WEB_CRYPTO: Readonly<Record<string, Seeded>> = {
  randomUUID,
  getRandomValues: ({ idRandom }, args, original) => overwrite(idRandom, original(...args)),
};

export const NODE_CRYPTO: Readonly<Record<string, Seeded>> = {
  randomUUID,
  randomUUIDv7: ({ idRandom, timers }, args, original) => {
    original(...args);
    const time = timers.clock.now.toString(16).padStart(12, '0');
    return drawUuid(idRandom, `${time.slice(0, 8)}-${time.slice(8)}-7xxx-yxxx-xxxxxxxxxxxx`);
  },
  randomBytes: withOptionalCallback(({ idRandom }, args, original) =>
    overwrite(idRandom, original(...args)),
  ),
  randomFillSync: ({ idRandom }, args, original) =>
    overwrite(idRandom, original(...args), args[1], args[2]),
  randomFill: withOptionalCallback((_, args) =>
    Reflect.apply(process.getBuiltinModule('node:crypto').randomFillSync, null, args),
  ),
  randomInt: withOptionalCallback(({ idRandom }, [first, second], original) => {
    original(first, second);
    return second === undefined
      ? idRandom.integer(0, Number(first))
      : idRandom.integer(Number(first), Number(second));
  }),
};
