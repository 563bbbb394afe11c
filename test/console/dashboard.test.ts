/** The first view at three sizes, in five situations. UPDATE_GOLDENS=1 rewrites the screens. */

import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { plainText } from '../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, selectTheme, toAnsi, UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { expectScreen } from '../support/golden.ts';
import { playScene } from '../support/recorded-scenes.ts';
import { FakeOutput } from '../support/screen.ts';
import { searchSample } from '../support/search-size.ts';

beforeAll(() => void vi.stubEnv('TZ', 'UTC'));
afterAll(() => void vi.unstubAllEnvs());

/**
 * What each picture must tell in words: which node leads, whether writes work, and what is broken.
 */
const FACTS: Readonly<Record<string, readonly RegExp[]>> = {
  idle: [
    /n\d leads term 1/,
    /all logs are equal|(n\d +T1 no-op.*\n.*){5}/,
    /LEADER/,
    /Writes survive 2/,
    /Write a key/,
  ],
  traffic: [
    /n\d leads term 1/,
    /all 5 .* k\d=#\d+|(n\d +term 1 .*\n.*){5}/,
    /\d\d commits\/s/,
    /user:42 +ann.*\n. traffic\/1fce\/k1 +#\d+/,
  ],
  election: [/WRITES STOPPED: no leader/, /down/, /candidate/, /2, needs 3/],
  partitioned: [
    /n\d leads term \d/,
    /majority: serves/,
    /minority/,
    /conflicts/,
    /majority: serves.*minority[\s\S]*color +blue +\S red|minority.*majority: serves[\s\S]*color +red +\S blue/,
    /n\d \(?stale/,
  ],
  'no-quorum': [
    /WRITES STOPPED for \ds: 2 of 5 nodes/,
    /down.*down.*down.*pre-vote/,
    /2, needs 3/,
    /Next: heal/,
  ],
};
const CASES = Object.keys(FACTS).flatMap((name) =>
  [[80, 24] as const, [120, 40] as const, [200, 60] as const].map(([columns, rows]) => ({
    name,
    columns,
    rows,
  })),
);

it.each(process.env['UPDATE_GOLDENS'] === '1' ? CASES : searchSample(CASES, 2))(
  'draws the cluster: $name at $columns x $rows',
  async ({ name, columns, rows }) => {
    const { state, text } = await playScene(name, { columns, rows });
    const ascii = renderFrame(state, ASCII_GLYPHS).rows.map(plainText).join('\n');
    expect(ascii).toMatch(/^[ -~\n]+$/);
    for (const fact of FACTS[name] ?? []) {
      for (const drawn of [text, ascii]) expect(drawn).toMatch(fact);
    }

    const terminal = new FakeOutput(columns, rows);
    const lines = renderFrame(state, UTF8_GLYPHS).rows.map((row) =>
      toAnsi(row, selectTheme('dark', false)),
    );

    await new Promise((resolve) => terminal.write(lines.join('\n'), resolve));
    const file = `dashboard-${name}-${columns}x${rows}`;
    expectScreen(text, file);
    expectScreen(terminal.styled, `colour/${file}`);
  },
);
