import { expect, it } from 'vitest';
import { FairOrder } from '../../../src/store/replica/fair-order.ts';

const write = (client: number, data: string, batch: symbol | null = null) => ({
  client,
  data,
  batch,
});

it('alternates between clients by bytes, and keeps the order of each client and of a batch', () => {
  const batch = Symbol();
  const writes = [
    write(1, 'a', batch),
    write(1, 'b', batch),
    write(1, 'cccc'),
    write(1, 'd'),
    ...[...'wxyz'].map((data) => write(2, data)),
  ];
  const sorted = new FairOrder().sort(writes).map(({ data }) => data);
  expect(sorted.join(' ')).toBe('a b w x cccc y z d');
});

it('gives a client its turn again although new clients keep arriving', () => {
  const order = new FairOrder();
  let queue = [write(0, 'x'), write(0, 'x'), write(0, 'x')];
  for (let client = 1; client <= 40; client += 1) {
    const [first = expect.fail(), ...rest] = order.sort([...queue, write(client, 'x')]);
    order.appended(first.client, 1);
    queue = rest;
  }
  expect(queue.filter(({ client }) => client === 0)).toEqual([]);
});

it('puts a new client before one that has had the links to itself', () => {
  const order = new FairOrder();
  order.sort([write(1, 'a'), write(1, 'b')]);
  order.appended(1, 1);
  expect(order.sort([write(1, 'b'), write(2, 'c')]).map(({ data }) => data)).toEqual(['c', 'b']);
});
