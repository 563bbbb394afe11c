/**
 * Every public method, option, command, flag and action of the console is in a page of the manual.
 */
import { expect, it } from 'vitest';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { CLIENT_SIGNATURES } from '../../src/client/arguments/signatures.ts';
import { argvName } from '../../src/commands/command.ts';
import { listFlags } from '../../src/commands/flag.ts';
import { COMMAND_REGISTRY } from '../../src/commands/registry.ts';
import { DEFAULT_KEYMAP } from '../../src/console/panes/all.ts';
import {
  CLIENT_ENTRY,
  hasCalls,
  isError,
  isInput,
  listClassMembers,
  listExports,
  TESTING_ENTRY,
} from './declarations.ts';
import { MANUAL_PAGES, readPage } from './pages.ts';

const ADVICE = 'Run `npm run docs`, or describe these in a page';

/** The texts in backticks. Examples do not count, because they explain nothing. */
const codeIn = (text: string): readonly string[] =>
  text.replace(/```.*?```/gs, '').match(/`[^`\n]+`/g) ?? [];

function missingFrom(text: string, names: readonly string[]): readonly string[] {
  const words = new Set(codeIn(text).flatMap((span) => span.split(/[^\w-]+/)));
  return names.filter((name) => !words.has(name));
}

const MANUAL = MANUAL_PAGES.map(readPage).join('\n');

it('names every function, class, method and option of the libraries', () => {
  const exported = [CLIENT_ENTRY, TESTING_ENTRY].flatMap(listExports);
  const members = exported.flatMap((each) =>
    hasCalls(each) || isError(each) || isInput(each) ? listClassMembers(each) : [],
  );
  const values = exported.filter(({ kind }) => kind === 'class' || kind === 'function');
  const names = [...values, ...members].map(({ name }) => name);
  expect(names).toEqual(
    expect.arrayContaining(['ordered', 'readFrom', 'release', 'startCluster', 'budgetMs', 'spawn']),
  );
  expect(missingFrom(MANUAL, names), ADVICE).toEqual([]);
});

it('has a row for every call of the client', () => {
  const page = readPage('docs/reference/client-api.md');
  const calls = [...Object.keys(CLIENT_SIGNATURES), `${RaftKvClient.name}.local`];
  expect(
    calls.filter((name) => !new RegExp(`^\\| \`${name}[(<]`, 'm').test(page)),
    ADVICE,
  ).toEqual([]);
});

it('explains every command, with its aliases and flags', () => {
  const page = readPage('docs/reference/commands.md');
  const sections = page.split(/^### /m);
  const missing = COMMAND_REGISTRY.filter(({ isHidden }) => isHidden !== true).flatMap((spec) => {
    const heading = spec.surfaces.includes('argv') ? argvName(spec) : `:${spec.name}`;
    const section = sections.find((each) => each.startsWith(`${heading}\n`));
    if (section === undefined) return [spec.name];
    const words = [...spec.aliases, ...listFlags(spec.flags).map(({ name }) => `--${name}`)];
    return missingFrom(section, words).map((word) => `${spec.name} ${word}`);
  });
  const globals = listFlags(GLOBAL_FLAGS).map(({ name }) => `--${name}`);
  expect([...missing, ...missingFrom(page, globals)], ADVICE).toEqual([]);
});

it('lists every action of the console', () => {
  const actions = DEFAULT_KEYMAP.map(({ action }) => action);
  expect(missingFrom(readPage('docs/reference/keyboard.md'), actions), ADVICE).toEqual([]);
});
