/** docs/scenarios.md lists what there is. UPDATE_GOLDENS=1 writes it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { SCENARIO_CONDITION_HELP } from '../../../src/lab/scenario/condition.ts';
import { SCENARIO_VERBS } from '../../../src/lab/scenario/statement.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const PAGE = join(ROOT, 'docs/scenarios.md');

const code = (text: string): string => `\`${text}\``;
const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows]
    .map((row) => `| ${row.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');

const PARTS: Readonly<Record<string, string>> = {
  verbs: table(
    ['sentence', 'does'],
    SCENARIO_VERBS.map(({ usage, summary }) => [usage.map(code).join(', '), summary]),
  ),
  conditions: table(
    ['condition', 'is so when'],
    SCENARIO_CONDITION_HELP.map(([form, meaning]) => [code(form), meaning]),
  ),
};

it('the page lists all verbs and conditions', () => {
  const page = readFileSync(PAGE, 'utf8');
  const wanted = page.replace(/(<!-- (\w+) -->\n)[\s\S]*?(<!-- \/\2 -->)/g, (_, open: string, name: string, close: string) => {
    return `${open}${PARTS[name] ?? ''}\n${close}`;
  });
  if (process.env['UPDATE_GOLDENS'] === '1') writeFileSync(PAGE, wanted);
  else expect(page).toBe(wanted);
});
