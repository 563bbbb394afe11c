/** The generated part of docs/reference/keyboard.md. */
import { FIXED_ACTIONS, type KeyBinding, keyLabel } from '../../src/console/input/keymap.ts';
import { DEFAULT_KEYMAP, VIEWS } from '../../src/console/panes/all.ts';
import { code, plain, table } from './markdown.ts';

const EVERYWHERE = 'Everywhere';
const MOST_VIEWS = 'In most views';
const SOME_VIEWS = 'In some views';

const titlesOf = (views: readonly string[]): string =>
  VIEWS.flatMap(({ id, title }) => (views.includes(id) ? title : [])).join(', ');

function placeOf({ views }: KeyBinding): string {
  if (views === null) return EVERYWHERE;
  if (views.length === 1) return `In the ${titlesOf(views)} view`;
  return views.length > VIEWS.length / 2 ? MOST_VIEWS : SOME_VIEWS;
}

function row(binding: KeyBinding): readonly string[] {
  const { action, keys, summary, views } = binding;
  const where = placeOf(binding) === SOME_VIEWS ? `${titlesOf(views ?? [])}: ` : '';
  const name = FIXED_ACTIONS.includes(action) ? `${code(action)} (fixed)` : code(action);
  return [keys.map((key) => code(keyLabel(key))).join(' ') || 'none', where + plain(summary), name];
}

/** One table for each place, so that a row need not repeat its views. */
export function keySections(): string {
  const groups = Map.groupBy(DEFAULT_KEYMAP, placeOf);
  return [...new Set([EVERYWHERE, MOST_VIEWS, SOME_VIEWS, ...groups.keys()])]
    .flatMap((place) => [
      `## ${place}`,
      table(['key', 'does', 'action'], (groups.get(place) ?? []).map(row)),
    ])
    .join('\n\n');
}
