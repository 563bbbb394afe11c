import { expect, it } from 'vitest';
import { propertiesOf } from '../../src/base/properties.ts';

it.each([null, undefined, 'text', 7, true])('finds no properties in %s', (value) => {
  expect(propertiesOf(value)).toEqual({});
});

it('reads inherited properties, and those of a function', () => {
  expect(propertiesOf(new TypeError('failed'))['name']).toBe('TypeError');
  expect(propertiesOf(propertiesOf)['name']).toBe('propertiesOf');
});
