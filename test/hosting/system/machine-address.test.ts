import { describe, expect, it } from 'vitest';
import {
  formatHostAndPort,
  parseMachineAddresses,
} from '../../../src/hosting/system/machine-address.ts';

describe('parseMachineAddresses', () => {
  it('reads names, addresses and addresses of IPv6', () => {
    const machines = parseMachineAddresses([
      'n1=Host1.example:7000',
      'db-2=10.0.0.2:1',
      'n3=[::1]:65535',
    ]);

    expect(machines).toEqual([
      { id: 'n1', host: 'host1.example', port: 7_000 },
      { id: 'db-2', host: '10.0.0.2', port: 1 },
      { id: 'n3', host: '::1', port: 65_535 },
    ]);

    expect(machines.map(formatHostAndPort)).toEqual([
      'host1.example:7000',
      '10.0.0.2:1',
      '[::1]:65535',
    ]);
  });

  it.each([
    ['n1', 'is not in the form NAME=HOST:PORT'],
    ['n1=host1', 'has no port'],
    ['n1=host1:0', 'needs a port from 1'],
    ['n1=host1:70000', 'needs a port from 1'],
    ['n 1=host1:7000', 'invalid node name'],
    ['=host1:7000', 'invalid node name'],
    ['n1=:7000', 'invalid host name'],
    ['n1=ho st:7000', 'invalid host name'],
    ['n1=host1/x:7000', 'invalid host name'],
    ['n1=[host1]:7000', 'invalid host name'],
    ['n1=::1:7000', 'not in the form NAME=HOST:PORT'],
  ])('refuses %s', (text, problem) => {
    expect(() => parseMachineAddresses([text])).toThrow(problem);
  });

  it('names all mistakes at once', () => {
    const texts = ['n1=host1:7000', 'n1=host2:7000', 'n3=host1:7000', 'n4'];
    expect(() => parseMachineAddresses(texts)).toThrow(
      '"n4" is not in the form NAME=HOST:PORT; n1 is listed twice; two nodes have the address host1:7000',
    );
  });
});
