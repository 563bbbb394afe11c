import { describe, expect, it } from 'vitest';
import { describeMembers, namesOf } from '../../../src/drivers/etcd/members.ts';

const isLoopback = async (host: string): Promise<boolean> =>
  ['localhost', '127.0.0.1', '0.0.0.0'].includes(host);

function describeAll(
  names: readonly string[],
  urls: (at: number) => readonly [string, string],
  endpoint: string,
  hasLogin = false,
) {
  const listed = names.map((name, at) => {
    const [client, peer] = urls(at + 1);
    return {
      ID: 0xa0 + at + 1,
      name,
      clientURLs: name === '' ? [] : [client],
      peerURLs: [peer],
      isLearner: false,
    };
  });
  return describeMembers(listed, { endpoints: new Map([[endpoint, 'a1']]), hasLogin, isLoopback });
}

describe('the address of a second member', () => {
  const machine = (at: number): string => `http://10.0.0.${at}:2380`;
  const local = (at: number): string => `http://127.0.0.1:${at}2380`;
  const LOOPBACK = /another machine's loopback/;
  it.each([
    [
      'on another machine, from a control plane',
      'https://127.0.0.1:2379',
      'https://10.0.0.#:2379',
      machine,
      null,
    ],
    [
      'beside the first one on this machine',
      'http://localhost:12379',
      'http://127.0.0.1:#2379',
      local,
      null,
    ],
    ['the default of etcd', 'http://10.0.0.1:2379', 'http://localhost:2379', machine, LOOPBACK],
    ['the wildcard', 'http://10.0.0.1:2379', 'http://0.0.0.0:2379', machine, LOOPBACK],
    ['behind a forwarded port', 'http://127.0.0.1:9000', 'http://127.0.0.1:#2379', local, LOOPBACK],
    [
      'loopback of its own machine',
      'http://127.0.0.1:12379',
      'http://127.0.0.1:#2379',
      machine,
      LOOPBACK,
    ],
    [
      'the same as the first',
      'http://127.0.0.1:2379',
      'http://localhost:2379',
      machine,
      /another member answers/,
    ],
    [
      'without the TLS of the endpoint',
      'https://10.0.0.1:2379',
      'http://10.0.0.#:2379',
      machine,
      /without TLS/,
    ],
    ['a socket file', 'http://10.0.0.1:2379', 'unix://etcd#:2379', machine, /not a TCP address/],
  ] as const)('%s', async (_, endpoint, advertised, peer, problem) => {
    const client = (at: number): string => advertised.replace('#', String(at));
    const [first, second] = await describeAll(['a', 'b'], (at) => [client(at), peer(at)], endpoint);
    expect(first?.url).toBe(endpoint);
    expect(second).toMatchObject(
      problem === null ? { url: client(2) } : { url: '', unusable: expect.stringMatching(problem) },
    );
  });

  it('gets no token in plain text if the user came through a tunnel', async () => {
    const urls = (at: number) => [`http://10.0.0.${at}:2379`, machine(at)] as const;
    expect((await describeAll(['a', 'b'], urls, 'http://127.0.0.1:9000', true))[1]?.url).toBe('');
    expect((await describeAll(['a', 'b'], urls, 'http://127.0.0.1:9000'))[1]?.url).toBe(
      'http://10.0.0.2:2379',
    );
  });
});

it.each([
  [
    ['ip-10-26-0-11.ec2.internal', 'ip-10-26-0-12.ec2.internal'],
    ['ip-10-26-0-11', 'ip-10-26-0-12'],
  ],
  [
    ['etcd.east.example', 'etcd.west.example'],
    ['etcd-east-example', 'etcd-west-example'],
  ],
  [
    ['10.0.0.1', '11.0.0.2'],
    ['10-0-0-1', '11-0-0-2'],
  ],
  [
    ['default', 'default'],
    ['default-a1', 'default-a2'],
  ],
  [
    ['', 'z'],
    ['a1', 'z'],
  ],
  [
    [1, 2].map((at) => `etcd-production-eu-central-1-control-plane-${at}.example.com`),
    ['control-plane-1', 'control-plane-2'],
  ],
  [
    ['a', 'b'].map((zone) => `etcd-${zone}-production-eu-central-1-control-plane`),
    ['etcd-a-production-eu-central-1', 'etcd-b-production-eu-central-1'],
  ],
])('gives %j short and distinct names', async (names, ids) => {
  const members = await describeAll(names, () => ['http://h:1', 'http://h:2'], 'http://h:1');
  expect(members.map(({ id }) => id)).toEqual(ids);
  expect(members.map((member) => namesOf(member).slice(0, 2))).toEqual(
    names.map((name, at) => [name, `a${at + 1}`]),
  );
});
