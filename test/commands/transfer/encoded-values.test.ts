import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { selectExportLayout } from '../../../src/commands/transfer/export-formats.ts';
import { parseRecord } from '../../../src/commands/transfer/formats/json.ts';
import { Table } from '../../../src/commands/transfer/formats/table.ts';

it.each([
  [
    'base64',
    true,
    'aGVsbG8=',
    { value: 'hello', remarks: [{ kind: 'decoded', names: ['base64'] }] },
  ],
  ['base64', true, '', { value: '' }],
  ['base64', false, '', { value: '' }],
  ['base64', false, 'aGVsbG8=', { value: 'aGVsbG8=', remarks: [] }],
  ['isBase64Encoded', 'TRUE', 'aGVs\nbG8', { value: 'hello' }],
  ['encoding', 'base64url', 'Pz8_', { value: '???' }],
  ['value_encoding', 'hex', '6869', { value: 'hi' }],
  [
    'encoding',
    'embstr',
    'hi',
    { value: 'hi', remarks: [{ kind: 'dropped', names: ['encoding'] }] },
  ],
  ['encoding', 'ziplist', 'hi', { value: 'hi' }],
  ['key_encoding', 'hex', '6869', { value: '6869', remarks: [{ kind: 'dropped' }] }],
  [
    'base64',
    true,
    'My page!',
    { type: 'problem', message: expect.stringContaining('but it is not') },
  ],
  ['encoding', 'hex', '686', { type: 'problem' }],
  [
    'encoding',
    'gzip+base64',
    'aGVsbG8=',
    { type: 'problem', message: expect.stringContaining('decode it first') },
  ],
])(
  'reads a record whose %s is %s and whose value is %j, in JSON and in a table',
  (name, mark, value, expected) => {
    expect(parseRecord(JSON.stringify({ key: 'k', value, [name]: mark }))).toMatchObject(expected);
    const table = new Table(
      { format: 'csv', rows: [] },
      {
        columns: { key: null, value: null },
        headerRows: null,
        storesRepeatedHeader: false,
        isFormatNamed: false,
      },
    );
    table.read(['key', 'value', name], 'plain');
    expect(table.read(['k', value, String(mark)], 'plain')).toMatchObject(expected);
  },
);

it.each([
  [
    'encoding',
    'base64',
    { value: '2048', remarks: [{ kind: 'dropped' }, { kind: 'not-decoded', names: ['encoding'] }] },
  ],
  ['encoding', 'gzip', { value: '2048' }],
  ['base64', 'true', { value: '2048' }],
  ['value_encoding', 'hex', { value: '2048' }],
  [
    'size_encoding',
    'hex',
    { value: ' H', remarks: [{ kind: 'decoded', names: ['size_encoding'] }] },
  ],
])('reads the column size beside a column %s that says %s', (name, mark, expected) => {
  const table = new Table(
    { format: 'csv', rows: [] },
    {
      columns: { key: 'name', value: 'size' },
      headerRows: null,
      storesRepeatedHeader: false,
      isFormatNamed: false,
    },
  );
  table.read(['name', 'size', name], 'plain');
  expect(table.read(['logo.png', '2048', mark], 'plain')).toMatchObject(expected);
});

it('does not decode a number', () => {
  expect(parseRecord('{"key":"k","value":2048,"encoding":"base64"}')).toMatchObject({
    value: '2048',
  });
});

function exported(key: string, value = 'v'): Record<string, string> {
  const kv = { key, value, createRevision: asRevision(1), modRevision: asRevision(1), version: 1 };
  return JSON.parse(selectExportLayout('ndjson', false).row(kv));
}

it.each([
  ['keeps it', (key: string) => key],
  ['replaces each byte, like jq', (key: string) => key.toWellFormed()],
  [
    'replaces each byte three times',
    (key: string) => key.toWellFormed().replaceAll('\ufffd', '\ufffd'.repeat(3)),
  ],
])('restores a binary key after a tool that %s', (_, tool) => {
  for (const key of ['id/\udc80', 'id/\udcff\udcfe/ä', '\ufffd\udcc3']) {
    for (const value of ['v', '\udcff']) {
      const row = exported(key, value);
      expect(parseRecord(JSON.stringify({ ...row, key: tool(row['key'] ?? '') }))).toMatchObject({
        key,
        value,
        remarks: [],
      });
    }
  }
});

it('refuses a binary key of which only one form was edited, and gives other keys no second form', () => {
  const edited = { ...exported('id/\udc80'), key: 'new/\ufffd' };
  expect(parseRecord(JSON.stringify(edited))).toMatchObject({
    type: 'problem',
    message: expect.stringContaining('different keys'),
  });
  expect(exported('id/ä')).toEqual({ key: 'id/ä', value: 'v' });
  expect(parseRecord('{"key":"id/\\udc80","value":"v"}')).toMatchObject({ key: 'id/\udc80' });
});
