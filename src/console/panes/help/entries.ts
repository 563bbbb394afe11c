/** The entries of the help: the keys of this view, the keys of all views, and every command. */

import fuzzysort from 'fuzzysort';
import { formatCommandUsage } from '../../../commands/parse-arguments.ts';
import { listAvailableCommands } from '../../../commands/registry.ts';
import { openCommandLine } from '../../actions/commands.ts';
import { activeBindings, perform } from '../../actions/keys.ts';
import { keyLabel } from '../../input/keymap.ts';
import { type HelpEntry, KEY_GROUPS, type PageKey, registry } from '../../state/pane.ts';
import { notify, type State } from '../../state/state.ts';

/** If the keys of an action are longer together, the cheat sheet shows only the first. */
const MAX_KEY_CELLS = 7;

const COLON_COMMAND = 'raftkv-tui config set colon required';
const COLON_PREFERENCE: HelpEntry = {
  group: 'preferences',
  left: 'colon',
  right: `"${COLON_COMMAND}" makes every key act at once. Commands then need their colon.`,
  run: (state) => notify(state, `Run ${COLON_COMMAND}, then open the console again.`),
};

/**
 * In the `palette`, commands come first, the best match on top, and the letters of the filter may
 * be scattered in the name.
 */
export function listHelp(state: State, filter: string, palette = false): readonly HelpEntry[] {
  const wanted = filter.trim().toLowerCase();
  const isSheet = !palette && wanted === '';
  const bindings = activeBindings(state).filter((each) => each.isAvailable?.(state) !== false);
  const keys = bindings.map((binding): HelpEntry => {
    const { views, keys: names, summary, action, group = 'in this view', inVirtualTime } = binding;
    const label =
      (state.capabilities.has('virtual-time') ? inVirtualTime?.label : undefined) ?? binding.label;
    const left = names.map(keyLabel).join(' ');
    const scope = views === null ? 'everywhere' : 'in this view';
    return {
      group: isSheet ? group : scope,
      left,
      right: summary,
      short: { keys: left.length <= MAX_KEY_CELLS ? left : keyLabel(names[0] ?? ''), label },
      run: (next) => perform(next, action),
    };
  });

  const placeOf = ({ group }: HelpEntry): number =>
    (KEY_GROUPS as readonly string[]).indexOf(group);
  const commands = listAvailableCommands('console', state.capabilities).map(
    (spec): HelpEntry => ({
      group: `commands: ${spec.group}`,
      left: `:${formatCommandUsage({ ...spec, flags: {} })}`,
      right: spec.summary,
      run: (next) => openCommandLine(next, spec.params.length === 0 ? spec.name : `${spec.name} `),
    }),
  );
  if (palette) return rankEntries([...commands, ...keys], filter);

  const own = Object.groupBy(
    registry.get(state).all.flatMap((pane) => pane.help?.(state) ?? []),
    ({ place }) => place ?? 'between',
  );

  keys.push(...(own.keys ?? []));
  if (isSheet) keys.sort((a, b) => placeOf(a) - placeOf(b));

  const all = [own.first, keys, COLON_PREFERENCE, own.between, commands, own.last].flatMap(
    (entries) => entries ?? [],
  );

  const textOf = ({ left, right, group, short }: HelpEntry): string =>
    `${left} ${right} ${group} ${short?.label ?? ''}`.toLowerCase();
  const found = all.filter((entry) =>
    wanted.split(/\s+/).every((word) => textOf(entry).includes(word)),
  );

  // Entries that contain the words side by side come first.
  const isPhrase = (entry: HelpEntry): number => Number(textOf(entry).includes(wanted));
  return found.toSorted((a, b) => isPhrase(b) - isPhrase(a));
}

export const listPageHelp = (keys: readonly PageKey[], filter: string): readonly HelpEntry[] =>
  keys
    .filter((texts) => texts.join(' ').toLowerCase().includes(filter.trim().toLowerCase()))
    .map(([left, right]) => ({ group: 'on this page', left, right, run: (state) => state }));

/**
 * Returns the entries that match the typed text, the best first. Matches in the name come before
 * matches in the summary.
 */
function rankEntries(entries: readonly HelpEntry[], filter: string): readonly HelpEntry[] {
  if (filter.trim() === '') return entries;
  const byName = fuzzysort.go(filter, entries, {
    key: ({ left }) => left.replace(/^:/, ''),
    threshold: 0,
    limit: entries.length,
  });
  // A summary must contain the text itself, since most sentences have any few letters in order.
  const bySummary = entries.filter(({ right }) =>
    right.toLowerCase().includes(filter.trim().toLowerCase()),
  );
  return [...new Set([...byName.map(({ obj }) => obj), ...bySummary])];
}
