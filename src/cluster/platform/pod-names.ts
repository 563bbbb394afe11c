/**
 * A StatefulSet reuses the names of its pods, but a cluster never reuses the id of a member. So the
 * first member in the pod kv-3 is kv-3, and later ones are kv-3b, kv-3c and so on.
 */
import type { Deployment } from './platform.ts';

const LETTERS = 'abcdefghijklmnopqrstuvwxyz';

export const podOf = (id: string): string => id.replace(/(?<=-\d+)[a-z]+$/, '');

export function nextMemberId(pod: string, wasUsed: (id: string) => boolean): string {
  let count = 0;
  while (wasUsed(pod + toLetters(count))) count += 1;
  return pod + toLetters(count);
}

const toLetters = (count: number): string =>
  count === 0
    ? ''
    : toLetters(Math.floor(count / LETTERS.length)) + LETTERS[count % LETTERS.length];

/**
 * Recognizes the addresses that `init --for kubernetes` gives out, for commands that have no
 * operator's folder.
 */
export function recognizePods(
  members: readonly { readonly url: string }[],
): Deployment | undefined {
  const [, , namespace] =
    /^wss:\/\/([a-z0-9-]+)-\d+\.\1-peers\.([a-z0-9-]+)\.svc:/.exec(members[0]?.url ?? '') ?? [];
  return namespace === undefined ? undefined : { platform: 'kubernetes', namespace };
}
