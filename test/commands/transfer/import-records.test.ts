import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { detectFormat } from '../../../src/commands/transfer/formats/detect.ts';
import { type Item, MAX_RECORD_LENGTH } from '../../../src/commands/transfer/formats/items.ts';
import { parseRecord, readJson } from '../../../src/commands/transfer/formats/json.ts';
import { readLines } from '../../../src/commands/transfer/formats/lines.ts';
import { tsvParser } from '../../../src/commands/transfer/formats/tsv.ts';

async function collect(items: AsyncIterable<readonly Item[]>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const batch of items) all.push(...batch);
  return all;
}

/** Cuts what is given into pieces of the given sizes, over and over. */
async function* pieces<T extends Uint8Array | string>(
  whole: T,
  sizes: readonly number[] = [65_536],
): AsyncGenerator<T> {
  for (let at = 0, i = 0; at < whole.length; i += 1) {
    const size = sizes[i % sizes.length] ?? 1;
    yield whole.slice(at, at + size) as T;
    at += size;
  }
}

const options = {
  columns: { key: null, value: null },
  headerRows: null,
  storesRepeatedHeader: false,
  isFormatNamed: false,
};
const lines = (
  text: string | Uint8Array,
  format: 'ndjson' | 'tsv' = 'ndjson',
  sizes?: number[],
): Promise<Item[]> =>
  collect(
    readLines(
      pieces(Buffer.from(text), sizes),
      format === 'tsv' ? tsvParser({ format, rows: [] }, options) : { parse: parseRecord },
    ),
  );
const json = (text: string, sizes?: number[]): Promise<Item[]> =>
  collect(readJson(pieces(text, sizes), 'json'));
const short = (items: Item[]): unknown[] =>
  items
    .filter((item) => item.type !== 'note')
    .map((item) => (item.type === 'record' ? [item.key, item.value] : item.message));

describe('readLines', () => {
  it('reads records with their places, whatever ends the lines', async () => {
    const text =
      '{"key":"a","value":"1"}\r\n\n{"key":"b","value":{"x": [1]}}\n{"key":"é","value":""}';
    const items = await lines(text);
    expect(short(items)).toEqual([
      ['a', '1'],
      ['b', '{"x": [1]}'],
      ['é', ''],
    ]);
    expect(items.map((item) => item.line)).toEqual([1, 3, 4]);
  });

  it.each([
    ['1234567890123456789'],
    ['1.10'],
    ['1e400'],
    ['-0'],
    ['null'],
    ['{"10":"a","9":"b","id":9007199254740993}'],
    ['[ 1.0, {"value": 2} ]'],
  ])('keeps the value %s as it is written', async (source) => {
    expect(short(await lines(`{"value":${source} , "key":"a"}`))).toEqual([['a', source]]);
    expect(short(await json(`{"a": ${source} }`))).toEqual([['a', source]]);
    expect(short(await json(`[{"key": "a", "value" : ${source}}]`))).toEqual([['a', source]]);
  });

  it('names what is wrong with a line and goes on', async () => {
    const text = [
      'nonsense',
      '[1]',
      '{"key":1,"value":"x"}',
      '{"key":"","value":"x"}',
      '{"key":"k"}',
      '{"key":"\\ud800","value":"x"}',
    ];

    const items = await lines([...text, '{"key":"good","value":"x"}'].join('\n'));
    expect(short(items)).toEqual([
      'not JSON',
      'not a JSON object',
      '"key" is not a string',
      'a key has at least one byte',
      'not an object with "key" and "value"',
      'the key contains a lone surrogate',
      ['good', 'x'],
    ]);

    expect(short(await lines(Buffer.from([0xff, 0x0a, 0x61, 0x09, 0x31]), 'tsv'))).toEqual([
      expect.stringContaining('the line is not UTF-8'),
      ['a', '1'],
    ]);
  });

  it('reports a huge line without keeping it', async () => {
    const huge = Buffer.alloc(MAX_RECORD_LENGTH + 10, 97);
    const items = await lines(Buffer.concat([huge, Buffer.from('\na\t1\n')]), 'tsv', [1_000_000]);
    expect(short(items)).toEqual(['the line is too long', ['a', '1']]);
  });

  it('reads the same however the input is cut', async () => {
    const text =
      '{"key":"a\\n","value":"é😀"}\r\n{"key":"b","value":"2"}\n\nbad\n{"key":"c","value":"3"}';
    const whole = await lines(text);
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 8 }),
        async (sizes) => {
          expect(await lines(text, 'ndjson', sizes)).toEqual(whole);
        },
      ),
    );
  });
});

describe('readJson', () => {
  it('reads an object member by member, and an array of records', async () => {
    const object = '{ "a": "1", "b" : {"x": "},{"},\n "c\\"": [1, "]"] }\n';
    const expected = [
      ['a', '1'],
      ['b', '{"x": "},{"}'],
      ['c"', '[1, "]"]'],
    ];

    expect(short(await json(object))).toEqual(expected);
    expect(short(await json(object, [1]))).toEqual(expected);
    expect((await json(object, [3])).map(({ line }) => line)).toEqual([1, 1, 2]);
    expect(short(await json('[{"key":"a","value":"1"},{"key":"b","value":2}]', [3]))).toEqual([
      ['a', '1'],
      ['b', '2'],
    ]);

    expect(await json('{}')).toEqual([]);
  });

  it.each([
    ['', ['the file is empty']],
    ['{"a": 1', ['the file ends in the middle of a JSON document']],
    ['"text"', ['neither an object nor an array']],
    ['{"a": 1} x', [['a', '1'], 'something follows the end of the JSON document']],
    ['{"a": 1]', ['{ is closed by ]']],
    ['{"a": "1\n, "b": 2}', ['a JSON string does not end on its line: a quote is missing']],
    ['{"a": }', ['the value is not JSON']],
    ['{"a": 1,, "b": 2}', [['a', '1'], 'not a member of a JSON object', ['b', '2']]],
  ])('is not fooled by %j', async (text, expected) => {
    expect(short(await json(text))).toEqual(expected);
  });

  it('reads what JSON.stringify wrote', async () => {
    const members = fc.dictionary(fc.string({ minLength: 1, maxLength: 10 }), fc.string(), {
      noNullPrototype: true,
    });

    await fc.assert(
      fc.property(
        members,
        fc.constantFrom(0, 2),
        fc.integer({ min: 1, max: 7 }),
        async (object, indent, size) => {
          const items = await json(JSON.stringify(object, null, indent), [size]);
          expect(short(items)).toEqual(Object.entries(object));
        },
      ),
    );
  });
});

describe('detectFormat', () => {
  it.each([
    ['a.ndjson', '', 'ndjson'],
    ['a.jsonl', '{', 'ndjson'],
    ['a.tsv', '{', 'tsv'],
    ['a.CSV', '{', 'csv'],
    ['a.json', '{"key":"a","value":"1"}\n{"key"', 'ndjson'],
    ['a.json', '{"a": 1}', 'json'],
    ['a.json', '{\t"a": 1}', 'json'],
    ['-', '[{', 'json'],
    ['-', 'a\tb', 'tsv'],
    ['-', 'a,b\tc', 'tsv'],
    ['-', 'key,value\na,b\tc', 'csv'],
    ['-', 'a;b', 'csv'],
    ['-', '{\n  "a": "b"', 'json'],
    ['-', '{user1}.n\t5\n', 'tsv'],
    ['-', '{"user1\t5\n', 'tsv'],
    ['-', '{"a":1}\t5\n', 'tsv'],
    ['-', '[\t]\n', null],
    ['-', '{\t"a": 1,\n\t"b": 2\n}\n', null],
    ['-', '{"header":{"cluster_id":1},', 'etcd'],
    ['-', '[\n\t{\n\t\t"key": "a",\n\t\t"flags": 0,\n\t\t"value": "MQ=="},', 'consul'],
  ] as const)('%s beginning with %j is %s', (name, beginning, format) => {
    const detect = (): string =>
      detectFormat({ name, baseName: name }, { text: beginning, isComplete: true });
    if (format === null) expect(detect).toThrow('JSON and as TSV');
    else expect(detect()).toBe(format);
  });
});
