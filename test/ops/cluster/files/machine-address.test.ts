import { describe, expect, it } from 'vitest';
import { formatHostAndPort, parseMachineAddresses } from '../../../../src/ops/cluster/files/machine-address.ts';

describe('parseMachineAddresses', () => {
  it('reads names, addresses and addresses of IPv6', () => {
    const machines = parseMachineAddresses(['n1=Host1.example:7000', 'db-2=10.0.0.2:1', 'n3=[::1]:65535']);
    expect(machines).toEqual([
      { id: 'n1', host: 'host1.example', port: 7_000 },
      { id: 'db-2', host: '10.0.0.2', port: 1 },
      { id: 'n3', host: '::1', port: 65_535 },
    ]);
    expect(machines.map(formatHostAndPort)).toEqual(['host1.example:7000', '10.0.0.2:1', '[::1]:65535']);
  });

  it.each([
    ['n1', 'is no NAME=HOST:PORT'],
    ['n1=host1', 'has no port'],
    ['n1=host1:0', 'no port from 1'],
    ['n1=host1:70000', 'no port from 1'],
    ['n 1=host1:7000', 'no name'],
    ['=host1:7000', 'no name'],
    ['n1=:7000', 'no host'],
    ['n1=ho st:7000', 'no host'],
    ['n1=host1/x:7000', 'no host'],
    ['n1=[host1]:7000', 'no host'],
    ['n1=::1:7000', 'no NAME=HOST:PORT'],
  ])('refuses %s', (text, problem) => {
    expect(() => parseMachineAddresses([text])).toThrow(problem);
  });

  it('names all mistakes at once', () => {
    const texts = ['n1=host1:7000', 'n1=host2:7000', 'n3=host1:7000', 'n4'];
    expect(() => parseMachineAddresses(texts)).toThrow(
      '"n4" is no NAME=HOST:PORT; n1 is there twice; two nodes have the address host1:7000',
    );
  });
});
