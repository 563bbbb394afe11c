import type { ClusterDriver } from '../../cluster/driver.ts';
import { describeReadablePart } from '../../cluster/keys/readable-prefixes.ts';
import type { CommandResult } from '../command.ts';

/**
 * Adds a note to a list of the keys under `prefix` if a limited token has hidden a part of them.
 */
export function noteReadablePart(
  driver: ClusterDriver,
  prefix: string,
  result: CommandResult & { json: object },
): CommandResult {
  const note = describeReadablePart(driver.status().limitedToken, prefix);
  if (note === null) return result;
  const append = (text: string | undefined): string =>
    text === undefined ? note : `${text}; ${note}`;
  return {
    ...result,
    json: { ...result.json, limited: note },
    trailer: append(result.trailer),
    notice: append(result.notice),
  };
}
