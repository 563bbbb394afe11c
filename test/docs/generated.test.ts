/**
 * The text between `<!-- NAME -->` and `<!-- /NAME -->` in the manual comes from the source.
 * `npm run docs` writes it.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { expect, it } from 'vitest';
import { OVERLOADS } from '../../src/base/overloads.ts';
import { FINDING_MEANINGS } from '../../src/explain/finding.ts';
import { LESSONS } from '../../src/lab/lesson/lessons.ts';
import { SCENARIO_CONDITION_HELP } from '../../src/lab/scenario/condition.ts';
import { SCENARIO_VERBS } from '../../src/lab/scenario/statement.ts';
import { clientSections } from './client-reference.ts';
import { commandSections, globalFlagTable } from './command-reference.ts';
import { headlineTable } from './headlines.ts';
import { keySections } from './key-reference.ts';
import { limitSections } from './limits-reference.ts';
import { code, table } from './markdown.ts';
import { MANUAL_PAGES, readPage } from './pages.ts';
import { renderProtocolMarkdown } from './protocol-markdown.ts';
import { goldenScreen } from './screens.ts';
import { settingsTable } from './settings-reference.ts';

const lessonTable = (): string =>
  table(
    ['lesson', 'nodes', 'minutes', 'about', '内容'],
    LESSONS.map(({ name, nodes, minutes, title, summary }) => [
      code(name),
      String(nodes),
      String(minutes),
      `${title.en}. ${summary.en}`,
      `${title.zh}：${summary.zh}`,
    ]),
  );

const verbTable = (): string =>
  table(
    ['statement', 'does'],
    SCENARIO_VERBS.map(({ usage, summary }) => [usage.map(code).join(', '), summary]),
  );

const conditionTable = (): string =>
  table(
    ['condition', 'holds when'],
    SCENARIO_CONDITION_HELP.map(([form, meaning]) => [code(form), meaning]),
  );

const overloadTable = (): string =>
  table(
    ['cause', 'when', '`retryAfterMs`', 'what helps'],
    Object.entries(OVERLOADS).map(([cause, { data, remedy, when }]) => [
      code(cause),
      when,
      String(data.retryAfterMs ?? 'none'),
      remedy,
    ]),
  );

const findingTable = (): string =>
  table(
    ['kind', 'meaning'],
    Object.entries(FINDING_MEANINGS)
      .map(([kind, meaning]) => [code(kind), meaning])
      .toSorted(),
  );

type Part = readonly [page: string, name: string, generate: () => string];

const screensOf = (page: string): readonly Part[] =>
  [...readPage(page).matchAll(/<!-- screen (\S+) -->/g)].map(([, name = '']) => [
    relative('docs', page),
    `screen ${name}`,
    () => goldenScreen(name),
  ]);

const PARTS: readonly Part[] = [
  ['../README.md', 'figures', () => headlineTable(readPage('bench/results.md'), 'en')],
  ['../README.zh-CN.md', 'figures', () => headlineTable(readPage('bench/results.md'), 'zh')],
  ...MANUAL_PAGES.flatMap(screensOf),
  ['reference/commands.md', 'flags', globalFlagTable],
  ['reference/commands.md', 'commands', commandSections],
  ['reference/keyboard.md', 'keys', keySections],
  ['reference/client-api.md', 'calls', clientSections],
  ['guides/lessons.md', 'lessons', lessonTable],
  ['reference/limits.md', 'limits', limitSections],
  ['reference/limits.md', 'overloads', overloadTable],
  ['reference/monitoring.md', 'findings', findingTable],
  ['reference/node-json.md', 'settings', settingsTable],
  ['reference/protocol.md', 'methods', () => renderProtocolMarkdown().trimEnd()],
  ['reference/scenarios.md', 'verbs', verbTable],
  ['reference/scenarios.md', 'conditions', conditionTable],
];

it.each(PARTS)('docs/%s has the current %s', (page, name, generate) => {
  const file = new URL(`../../docs/${page}`, import.meta.url);
  const text = readFileSync(file, 'utf8');
  const part = new RegExp(`(?<=<!-- ${name} -->\n).*(?=<!-- /${name} -->)`, 's');
  expect(text).toMatch(part);
  const current = text.replace(part, () => `${generate()}\n`);
  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(file, current);
  else expect(text, `docs/${page} is out of date: run \`npm run docs\``).toBe(current);
});
