import { describe, expect, it } from 'vitest';
import type { PartialCommandResult } from '../../src/commands/command.ts';
import { createOutputFormatSetting } from '../../src/commands/output.ts';
import { formatResultTable } from '../../src/commands/table.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { clusterStatusOf, contextOf, fakeCluster, faultOf } from './fake-cluster.ts';

async function contextWithKeys() {
  const parts: PartialCommandResult[] = [];
  const cluster = fakeCluster(
    clusterStatusOf(3, { faults: [faultOf(1, 'isolate', 'isolate n2', ['n2'])] }),
  );
  await cluster.kv.put('city:1', 'Ulm');
  await cluster.kv.put('city:20', '東京\x1b[2J');
  const emit = (part: PartialCommandResult): void => void parts.push(part);
  return {
    context: contextOf(cluster, { output: createOutputFormatSetting({ json: false }), emit }),
    parts,
  };
}

describe('the form of results', () => {
  it('is simple at first, and another one for one command with -w', async () => {
    const { context } = await contextWithKeys();
    expect((await runShellLine('range', context)).lines[0]).toBe('1) "city:1" "Ulm"');
    expect((await runShellLine('-w json range', context)).lines).toEqual(
      (await runShellLine('range -w json', context)).lines,
    );

    const table = await runShellLine('range -w table', context);
    expect(table.lines).toEqual([
      'KEY        VALUE          REV  VERSION  CREATED',
      '---------  -------------  ---  -------  -------',
      '"city:1"   "Ulm"            1        1        1',
      '"city:20"  "東京\\x1b[2J"    2        1        2',
    ]);

    expect(table.raw).toBe(table.lines.map((line) => `${line}\n`).join(''));
    expect(table.trailer).toContain('2 of 2');
    expect((await runShellLine('get city:1 --write-out json', context)).lines).toEqual([
      '{"key":"city:1","value":"Ulm","createRevision":1,"modRevision":1,"version":1}',
    ]);

    expect((await runShellLine('range', context)).lines[0]).toBe('1) "city:1" "Ulm"');
  });

  it('stays what output sets, also for parts and for failures', async () => {
    const { context, parts } = await contextWithKeys();
    expect((await runShellLine('output json', context)).lines).toEqual(['json']);
    await runShellLine('2 put k v', context);
    expect(parts.map(({ lines }) => lines)).toEqual([['{"revision":3,"index":3,"term":3}']]);
    expect((await runShellLine('keys --limit x', context)).lines[0]).toMatch(/^\{"error":/);
    await runShellLine('output table', context);
    expect((await runShellLine('faults', context)).lines[2]).toContain('isolate n2');
    expect((await runShellLine('put k v', context)).lines).toEqual(['OK']);
    expect((await runShellLine('get nosuch', context)).lines).toEqual(['(nil)']);
    expect((await runShellLine('keys nosuch', context)).lines).toHaveLength(2);
    expect((await runShellLine('output', context)).lines).toEqual(['table']);
  });

  it('takes a quoted -w for a value, and asks for a form behind a bare one', async () => {
    const { context } = await contextWithKeys();
    await runShellLine('put k "-w"', context);
    expect((await runShellLine('get k', context)).lines).toEqual(['"-w"']);
    await runShellLine('put k -- -w', context);
    expect((await runShellLine('get k -w xml', context)).exit).toBe(2);
    expect((await runShellLine('get k -w', context)).lines[1]).toContain('-w table');
  });

  it('cuts long cells and shows that', () => {
    const [, , row = ''] = formatResultTable({
      columns: ['A', 'B'],
      rows: [['x'.repeat(500), '1']],
    });
    expect(row).toBe(`${'x'.repeat(59)}…  1`);
  });
});
