import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { plainText, type Row, rowWidth } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { drawLogBlocks, type LogScene } from '../../../src/console/widgets/log-blocks.ts';
import { fakeClusterStatus, fakeLog, fakeRows, withNode } from '../../support/fake-picture.ts';
import { sceneStatus } from '../../support/fake-scene.ts';
import { MAJORITY_TERMS, partitionedUnderLoad } from '../../support/loaded-scenes.ts';
import { withCommands } from '../../support/logged-commands.ts';
import { SimulatedConsole } from '../../support/simulated-console.ts';

/** Solid blocks are written in angle brackets. */
const show = (row: Row): string =>
  row
    .map(({ text, inverse }) =>
      inverse ? `<${text.trim()}>` : text.replace(/\[ +/, '[').replace(/ +\]/, ']'),
    )
    .join('')
    .trim();

function draw(
  status: ClusterStatus,
  terms: readonly number[],
  more: Partial<LogScene> = {},
): ReturnType<typeof drawLogBlocks> {
  const rows = fakeRows(terms).map((row) => withCommands({ ...row, text: `put k "${row.index}"` }));
  const logs = { status, loaded: new Map([[asNodeId('n1'), rows]]) };
  return drawLogBlocks({ logs, glyphs: UTF8_GLYPHS, width: 110, ...more }, status.nodes);
}

it('draws a short log entry by entry, solid as far as each node knows it to be committed', () => {
  const status = withNode(
    fakeClusterStatus(3, [1, 1, 2, 2], 4),
    'n2',
    {},
    fakeLog([1, 1, 2, 2], 3),
  );
  expect(draw(status, [1, 1, 2, 2]).rows.map(show).slice(0, 2)).toEqual([
    '<T1 no-op> <T1 k=2> <T2 no-op> <T2 k=4>',
    '<T1 no-op> <T1 k=2> <T2 no-op> [T2 k=4]',
  ]);
});

it('never puts the command of one entry on another with the same index', () => {
  const status = withNode(
    fakeClusterStatus(3, [1, 3, 3], 1),
    'n3',
    { state: 'down' },
    fakeLog([1, 2, 2], 1),
  );
  expect(draw(status, [1, 3, 3]).rows.map(show)[2]).toBe('<T1 no-op> [T2] [T2]');
});

it('draws a long log as one block for each term, and names a conflict with committed entries', () => {
  const rows = draw(partitionedUnderLoad(), MAJORITY_TERMS, { normalLag: 25 }).rows.map(show);
  expect(rows[0]).toBe('<term 1> <term 2> [2 entries]');
  expect(rows[4]).toMatch(
    /^<term 1> \[T1.*\] \[✗ (?:term |T)1 · 148 entries\] conflicts with committed entries/,
  );
});

it('keeps the blocks in place under load, although the statuses differ in age', () => {
  const widths = [0, 7, 19].map((age) => {
    const terms = Array<number>(3_000 + 40 * age).fill(1);
    const status = withNode(
      fakeClusterStatus(3, terms, terms.length - 1),
      'n2',
      {},
      fakeLog(terms.slice(age), terms.length - 2 * age),
    );
    return draw(status, [], { normalLag: 50 }).rows.map(([block]) => block?.cells);
  });
  expect(new Set(widths.flat()).size).toBe(1);
});

it('takes little from the block of a node that lacks few of its entries', () => {
  const terms = [...Array<number>(273).fill(1), ...Array<number>(500).fill(2)];
  const status = withNode(
    fakeClusterStatus(3, terms, 773),
    'n3',
    { state: 'down' },
    fakeLog(terms.slice(0, 268), 268),
  );

  const logs = {
    status,
    loaded: new Map(),
    history: [273, 274].map((index) => ({ index, term: terms[index - 1] ?? 0 })),
  };

  const [whole = 0, , short = 0] = draw(status, [], { logs, normalLag: 50 }).rows.map(
    ([block]) => block?.cells,
  );

  expect(short / whole).toBeGreaterThan(0.85);
  expect(short).toBeLessThan(whole);
});

it('shows the cursor at every index and width, and stays within the width', () => {
  for (const width of [30, 70, 190]) {
    for (const cursor of [1, 2, 600, 1_266, 1_267, 1_280, 1_286]) {
      const { ruler, rows } = draw(sceneStatus(), [], { width, cursor });
      expect(plainText(ruler)).toMatch(new RegExp(`▼${cursor}\\b`));
      expect(Math.max(...[ruler, ...rows].map(rowWidth))).toBeLessThanOrEqual(width);
    }
  }
});

it('folds the terms on which all nodes agree, so that the newest entries keep their room', () => {
  const terms = Array.from({ length: 80 }, (_, i) => 1 + Math.floor(i / 10));
  const [row = ''] = draw(fakeClusterStatus(3, terms, 80), terms).rows.map(show);
  expect(row).toMatch(/^<earlier[^>]*> .*<term 8.*> (?:<T8 k=\d+> ?){4}$/);
});

it('keeps a conflicting write and the newest one whole at 80x24, while the log grows', async () => {
  const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 });
  for (const line of [
    'put color blue',
    'put city Paris',
    'at leader --isolate put x lost --deadline 1s',
  ]) {
    await cluster.type(line);
    await cluster.pass(1_500);
  }

  for (let i = 0; i < 10; i += 1) {
    await cluster.type(`put city Lisbon${i}`);
    const [logs] = /LOG.*(?:\n│.*)+/.exec(await cluster.pass(800)) ?? [];
    expect(logs).toContain('✗ T1 x=lost');
    expect(logs).toContain(`T2 city=Lisbon${i}`);
    expect(logs).not.toContain('…');
  }
});

it('shows the key of a write rather than a fragment of its JSON', () => {
  const status = fakeClusterStatus(3, [1, 1, 1, 1], 4);
  const text = `put config/web ${JSON.stringify(JSON.stringify({ port: 8080, host: 'example.org' }))}`;
  const rows = fakeRows([1, 1, 1, 1]).map((row) => withCommands({ ...row, text }));
  const logs = { status, loaded: new Map([[asNodeId('n1'), rows]]) };
  expect(draw(status, [], { logs, width: 76 }).rows.map(show)[0]).toMatch(/<T1 config\/web>$/);
});

it('gives each entry of a long conflict in a short log its own block', () => {
  const terms = [1, 3, 3, 3, 3, 3, 3, 3, 3];
  const status = withNode(
    fakeClusterStatus(3, terms, 1),
    'n3',
    { state: 'down' },
    fakeLog([1, 2, 2, 2, 2, 2, 2, 2, 2], 1),
  );
  expect(draw(status, terms, { width: 60 }).rows.map(show)[2]).toBe(`<T1>${' [T2]'.repeat(8)}`);
});
