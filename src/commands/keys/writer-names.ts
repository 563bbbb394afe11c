/**
 * Names the sessions that wrote keys. The history stores only their numbers, so the names come from
 * the report of `usage`.
 */

import { pause } from '../../base/wait.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';

/** The names are an addition, so a cluster without a leader must not delay the history for long. */
const DEADLINE_MS = 2_000;

export type WriterNames = ReadonlyMap<number, string>;
type Origin = { readonly session: number | null } | null;

/** `name` is the key or the prefix that was written. Never rejects. */
export async function readWriterNames(
  driver: ClusterDriver,
  name: string,
  origins: readonly Origin[],
): Promise<WriterNames> {
  const unnamed = new Set(origins.flatMap((origin) => origin?.session ?? []));
  const names = new Map<number, string>();
  // The debugger would show the further reads as messages.
  if (unnamed.size === 0 || driver.debugger !== undefined) return names;

  const done = new AbortController();
  const read = async (): Promise<void> => {
    // A deleted key has no row of its own, but the row of its folder counts its writes.
    for (const prefix of new Set([name, parentOf(name), parentOf(parentOf(name)), ''])) {
      if (unnamed.size === 0 || done.signal.aborted) return;
      const report = await driver.usage?.(prefix).catch(() => null);
      for (const { session, name: writer } of report?.rows.flatMap(({ writers }) => writers) ??
        []) {
        if (session !== null && writer !== null && unnamed.delete(session)) {
          names.set(session, writer);
        }
      }
    }
  };

  await Promise.race([read(), pause(DEADLINE_MS, done.signal)]);
  done.abort();
  return new Map(names);
}

const parentOf = (name: string): string => /^.*[/:.](?=.)/s.exec(name)?.[0] ?? '';

export const writerNameOf = (names: WriterNames, origin: Origin | undefined): string | undefined =>
  origin?.session == null ? undefined : names.get(origin.session);

/** `web (session 7)`, or `session 7` if the name is unknown. */
export const formatWriter = (session: number, name: string | null | undefined): string =>
  name == null ? `session ${session}` : `${name} (session ${session})`;
