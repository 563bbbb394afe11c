import { expect, it } from 'vitest';
import { shortenName } from '../../../src/base/text/short-names.ts';

it.each([
  [
    ['n1', 'n2'],
    ['n1', 'n2'],
  ],
  [
    ['control-plane-1', 'control-plane-2'],
    ['…plane-1', '…plane-2'],
  ],
  [
    ['east-control-plane', 'west-control-plane', 'n3'],
    ['east-co…', 'west-co…', 'n3'],
  ],
  [
    ['control-plane-1-frankfurt', 'control-plane-2-frankfurt'],
    ['…lane-1…', '…lane-2…'],
  ],
])('keeps %j distinct in 8 cells', (names, expected) => {
  expect(names.map((name) => shortenName(name, names, 8, '…'))).toEqual(expected);
});
