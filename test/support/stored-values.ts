/** In `toEqual`, a value that the store keeps as bytes equals its text. */
import { expect } from 'vitest';
import { ValueBytes } from '../../src/store/kv/memory/value-bytes.ts';

const textOf = (value: unknown): unknown =>
  value instanceof ValueBytes ? value.toString() : value;

expect.addEqualityTesters([
  (a, b) =>
    a instanceof ValueBytes || b instanceof ValueBytes ? textOf(a) === textOf(b) : undefined,
]);
