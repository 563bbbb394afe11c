/** The `search` command: the console's search, for the shell and for scripts. */

import { escapeForTerminal } from '../../base/safe.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { formatCommand } from '../advised-command.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  defineCommand,
} from '../command.ts';
import {
  type AtRevision,
  getRequiredArgument,
  limitFlag,
  READ_FLAGS,
  readOptions,
  rowLimit,
  runAtRevision,
} from '../common-args.ts';
import { type KeyPages, Listing, type ListingLayout } from '../listing.ts';
import { excerptAround, type KeyMatch, parseKeySearch, toValueSearch } from './key-search.ts';
import { noteReadablePart } from './readable-part.ts';

const CONTEXT_UNITS = 24;
const DEFAULT_MATCHES = 1_000;

interface Found {
  readonly key: string;
  readonly modRevision: number;
  readonly in: 'name' | 'value';
  readonly excerpt: string | null;
}

const FLAGS = {
  limit: limitFlag(DEFAULT_MATCHES),
  ...READ_FLAGS,
};

export const SEARCH_COMMAND = defineCommand({
  name: 'search',
  group: 'keys and values',
  summary:
    'Find keys by words in their names or values, or by a pattern; exit code 3 when nothing matched.',
  params: [
    {
      name: 'text',
      kind: 'text',
      summary:
        'words that must all occur; a word with * is a pattern for the name, and !word excludes',
      required: true,
      isPhrase: true,
    },
  ],
  flags: FLAGS,
  examples: ['search ann@example.org', "search 'users/*/mail'", "search 'config/* smtp !test'"],
  effect: 'reads',
  run: (context, args) => runAtRevision(context, args, search),
});

async function search(
  context: CommandContext,
  args: AtRevision<CommandArgs<typeof FLAGS>>,
): Promise<CommandResult> {
  const text = getRequiredArgument(args, 'text');
  const { prefix, needsValues, match } = parseKeySearch(text);
  const limit = rowLimit(context, args.flags.limit, DEFAULT_MATCHES);
  let searched = 0;
  let more = false;

  async function* findMatches(pages: KeyPages): AsyncGenerator<readonly Found[]> {
    let left = limit;
    searched = 0;
    for await (const kvs of pages) {
      const matches: Found[] = [];
      for (const kv of kvs) {
        const why = match(kv);
        more = why !== null && matches.length === left;
        if (more) break;
        searched += 1;
        if (why !== null) matches.push(describeMatch(kv, why));
      }
      left -= matches.length;
      yield matches;
      if (more) return;
    }
  }

  const listing = new Listing(context, layoutOf(context, text));
  const query = { prefix, keysOnly: !needsValues };
  const options = { ...readOptions(context, args), isPinned: true };
  const { revision } = await listing.readRange(query, options, findMatches);

  return noteReadablePart(context.driver, prefix, {
    ...(await listing.finish({ searched, more, revision })),
    exit: listing.length === 0 ? 3 : 0,
    isAnswer: true,
    trailer: more
      ? `there are more than ${formatWithCommas(limit)} matches; --limit 0 lists all`
      : `${formatWithCommas(listing.length)} of ${formatCountWithNoun(searched, 'key')}  rev ${revision}`,
  });
}

function layoutOf(context: CommandContext, text: string): ListingLayout<Found> {
  return {
    field: 'matches',
    json: (found) => found,
    raw: (found) => escapeForTerminal(formatMatch(found)),
    lines: (matches) =>
      matches.length === 0 ? describeNoMatch(context, text) : matches.map(formatMatch),
    table: (matches) => ({
      columns: ['KEY', 'IN', 'EXCERPT'],
      rows: matches.map((each) => [each.key, each.in, each.excerpt ?? '']),
    }),
  };
}

const formatMatch = ({ key, excerpt }: Found): string =>
  `${quoteWordIfNeeded(key)}${excerpt === null ? '' : `  ${excerpt}`}`;

function describeNoMatch(context: CommandContext, text: string): readonly string[] {
  const words = context.isInteractive ? toValueSearch(text) : null;
  if (words === null) return ['(no match)'];
  const line = formatCommand(context, 'search', [words], {});
  return ['(no match)', `A pattern matches only names. For values too: ${line}`];
}

function describeMatch({ key, value, modRevision }: KeyValue, why: KeyMatch): Found {
  if (why.value === null) return { key, modRevision, in: 'name', excerpt: null };
  const { isCut, before, found, after } = excerptAround(
    value,
    why.value,
    CONTEXT_UNITS,
    CONTEXT_UNITS,
  );
  const excerpt = `${isCut ? '...' : ''}${before}${found}${after}${why.value[1] + after.length < value.length ? '...' : ''}`;
  // A slice would keep the whole value in memory.
  return { key, modRevision, in: 'value', excerpt: Buffer.from(excerpt).toString() };
}
