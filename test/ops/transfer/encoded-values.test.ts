import { expect, it } from 'vitest';
import { parseRecord } from '../../../src/ops/transfer/formats/json.ts';
import { Table } from '../../../src/ops/transfer/formats/table.ts';

it.each([
  ['base64', true, 'aGVsbG8=', { value: 'hello', remarks: [] }],
  ['base64', true, '', { value: '' }],
  ['base64', false, '', { value: '' }],
  ['base64', false, 'aGVsbG8=', { value: 'aGVsbG8=', remarks: [] }],
  ['isBase64Encoded', 'TRUE', 'aGVs\nbG8', { value: 'hello' }],
  ['encoding', 'base64url', 'Pz8_', { value: '???' }],
  ['value_encoding', 'hex', '6869', { value: 'hi' }],
  ['encoding', 'embstr', 'hi', { value: 'hi', remarks: [{ kind: 'dropped', names: ['encoding'] }] }],
  ['base64', true, 'My page!', { type: 'problem', message: expect.stringContaining('but it is not') }],
  ['encoding', 'hex', '686', { type: 'problem' }],
  ['encoding', 'gzip+base64', 'aGVsbG8=', { type: 'problem', message: expect.stringContaining('decode it first') }],
])('reads a record whose %s is %s and whose value is %j, in JSON and in a table', (name, mark, value, expected) => {
  expect(parseRecord(JSON.stringify({ key: 'k', value, [name]: mark }))).toMatchObject(expected);
  const table = new Table({ format: 'csv', rows: [] }, { columns: { key: null, value: null }, headerRows: null, skipBad: false });
  table.read(['key', 'value', name]);
  expect(table.read(['k', value, String(mark)])).toMatchObject(expected);
});
