/** Consul puts a slash after a prefix, so users expect one wherever the keys are paths. */
import { UsageError } from '../../base/usage-error.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { excerpt } from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';

type Invocation = CliCommandInvocation<'import'>;

/** The returned reader fails before its first record, if the prefix would join a part of its key. */
export function refusingMissingSlash(invocation: Invocation, reader: ImportReader): ImportReader {
  const { prefix, flatten, fullKeys } = invocation.flags;
  if (prefix === null || fullKeys || !/[\p{L}\p{N}]$/u.test(prefix)) return reader;
  if (!flatten && !prefix.includes('/')) return reader;

  return {
    ...reader,
    async *items(isResumed, dialect) {
      // An import that has begun must be able to finish.
      let isChecked = isResumed;
      for await (const batch of reader.items(isResumed, dialect)) {
        const first = isChecked ? undefined : batch.find((item) => item.type === 'record');
        if (first !== undefined) assertSeparated(invocation, prefix, first.key);
        isChecked ||= first !== undefined;
        yield batch;
      }
    },
  };
}

function assertSeparated(invocation: Invocation, prefix: string, key: string): void {
  if (/^[/:.]/.test(key.slice(prefix.length))) return;
  throw new UsageError(
    `the prefix does not end with a slash, which would give keys such as ${excerpt(key)}`,
    {
      next: `write ${repeatLine('import', invocation, { prefix: `${prefix}/` })}`,
    },
  );
}
