/** The `watch` command: follows the changes of a key, or of all keys with a prefix. */

import { UsageError } from '../../base/usage-error.ts';
import type { CallOptions, WatchQuery } from '../../client/kv-client.ts';
import { formatCommand } from '../advised-command.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  defineCommand,
} from '../command.ts';
import { CALL_FLAGS, callOptions, revisionFlag } from '../common-args.ts';
import { flag } from '../flag.ts';
import { EventPrinter } from './event-printer.ts';
import { explainFolder } from './folder.ts';
import { reportOutages } from './report-outages.ts';

const FLAGS = {
  prefix: flag.prefix('all keys that begin with this; "" means all keys'),
  fromRevision: flag.integer('start at this revision, which may be an old one', 1),
  rev: revisionFlag('the same, as in etcdctl; 0 starts after the newest'),
  previous: flag.switch('also give the previous value in JSON; a terminal always shows it'),
  limit: flag.integer('stop after this many changes', 1, 1e9),
  ...CALL_FLAGS,
};

export const WATCH_COMMAND = defineCommand({
  name: 'watch',
  group: 'keys and values',
  summary: 'Show changes of a key, or of all keys with a prefix, as they happen, until Ctrl-C.',
  params: [{ name: 'key', kind: 'key', summary: 'the key', required: false }],
  flags: FLAGS,
  examples: [
    'watch user:42',
    'watch --prefix user: --previous',
    'watch --prefix "" --from-revision 1200',
  ],
  effect: 'reads',
  isEndless: () => true,
  run: async (context, args) => {
    const query = watchQuery(args);
    const max = args.flags.limit ?? Number.POSITIVE_INFINITY;
    let events = 0;
    let last = 0;
    const showsChanges = context.isInteractive === true;
    const changes = context.driver.kv.watch(showsChanges ? { ...query, previous: true } : query, {
      ...callOptions(context, args),
      ...reportOutages(context),
    });

    if (query.key !== undefined) void warnOfFolder(context, query.key, callOptions(context, args));
    await using printer = new EventPrinter(context, args.flags.previous);
    for await (const event of changes) {
      events += 1;
      last = event.revision;
      await printer.print(event);
      if (events >= max) break;
    }

    return {
      lines: [],
      raw: '',
      json: null,
      exit: 0,
      trailer: summarizeEvents(events, last),
    } satisfies CommandResult;
  },
});

/** The watch runs in any case, since a key of that name may still be created. */
async function warnOfFolder(
  context: CommandContext,
  key: string,
  options: CallOptions,
): Promise<void> {
  const advise = (prefix: string): string =>
    `to watch its keys: ${formatCommand(context, 'watch', [], { prefix })}`;
  const notice = await explainFolder(context, key, options, advise);
  const found =
    notice === null ? null : await context.driver.kv.get(key, options).catch(() => null);
  if (notice !== null && found?.kv === null) {
    await context.emit?.({ lines: [notice], json: null, raw: '', notice });
  }
}

function watchQuery(args: CommandArgs<typeof FLAGS>): WatchQuery {
  const key = args.values.get('key');
  const prefix = args.flags.prefix;
  if ((key === undefined) === (prefix === null)) {
    throw new UsageError('watch takes a key or --prefix', {
      next: 'write watch KEY, or watch --prefix P; --prefix "" means all keys',
    });
  }

  const fromRevision = args.flags.fromRevision ?? args.flags.rev;
  return {
    ...(key === undefined ? { prefix: prefix ?? '' } : { key }),
    ...(fromRevision === null ? {} : { fromRevision }),
    ...(args.flags.previous ? { previous: true } : {}),
  };
}

function summarizeEvents(events: number, last: number): string {
  return events === 0
    ? 'nothing changed'
    : `${events} ${events === 1 ? 'change' : 'changes'}, the last at rev ${last}`;
}
