/** The `search` command: the console's search, for the shell and for scripts. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { readRangePages } from '../../../client/range-pages.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { formatCommand } from '../advised-command.ts';
import { defineCommand } from '../command.ts';
import {
  getRequiredArgument,
  limitFlag,
  READ_FLAGS,
  readOptions,
  rowLimit,
} from '../common-args.ts';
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
  flags: {
    limit: limitFlag(DEFAULT_MATCHES),
    ...READ_FLAGS,
  },
  examples: ['search ann@example.org', "search 'users/*/mail'", "search 'config/* smtp !test'"],
  effect: 'reads',
  run: async (context, args) => {
    const { prefix, needsValues, match } = parseKeySearch(getRequiredArgument(args, 'text'));
    const limit = rowLimit(context, args.flags.limit, DEFAULT_MATCHES);
    const matches: Found[] = [];
    let searched = 0;
    let revision = 0;
    let more = false;
    const query = { prefix, keysOnly: !needsValues };
    for await (const page of readRangePages(
      context.driver.kv,
      query,
      readOptions(context, args),
      undefined,
      true,
    )) {
      revision = page.revision;
      for (const kv of page.kvs) {
        const why = match(kv);
        more = why !== null && matches.length === limit;
        if (more) break;
        searched += 1;
        if (why !== null) matches.push(describeMatch(kv, why));
      }
      if (more) break;
    }

    const lines = matches.map(
      ({ key, excerpt }) => `${quoteWordIfNeeded(key)}${excerpt === null ? '' : `  ${excerpt}`}`,
    );

    const words =
      matches.length === 0 && context.isInteractive
        ? toValueSearch(getRequiredArgument(args, 'text'))
        : null;

    const offer =
      words === null
        ? []
        : [
            `A pattern matches only names. For values too: ${formatCommand(context, 'search', [words], {})}`,
          ];

    return noteReadablePart(context.driver, prefix, {
      lines: lines.length === 0 ? ['(no match)', ...offer] : lines,
      raw: lines.map((line) => `${escapeForTerminal(line)}\n`).join(''),
      json: { matches, searched, more, revision },
      table: {
        columns: ['KEY', 'IN', 'EXCERPT'],
        rows: matches.map((each) => [each.key, each.in, each.excerpt ?? '']),
      },
      exit: matches.length === 0 ? 3 : 0,
      isAnswer: true,
      trailer: more
        ? `there are more than ${formatWithCommas(limit)} matches; --limit 0 lists all`
        : `${formatWithCommas(matches.length)} of ${formatCountWithNoun(searched, 'key')}  rev ${revision}`,
    });
  },
});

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
