/**
 * Real etcd and this store side by side. Each has a user `app` that may write the prefix `a/`, and
 * a user with all rights.
 */
import { onTestFinished } from 'vitest';
import { prefixRangeEnd } from '../../src/protocol/keys/key-order.ts';
import { bytes, EtcdNodes, tokenOf } from '../store/net/etcd-api/nodes.ts';
import { EtcdGrpc } from './etcd-grpc.ts';
import { startEtcdMembers } from './etcd-members.ts';

export const PASSWORD = tokenOf('app');

export interface StoreWithUser {
  /** That of the last member. */
  readonly endpoint: string;
  readonly root: EtcdGrpc;
  movePrefix(prefix: string): Promise<unknown>;
  changePassword(password: string): Promise<unknown>;
  removeUser(): Promise<unknown>;
  stopFirstMember(): Promise<void>;
}

const keysUnder = (prefix: string) => ({
  key: bytes(prefix),
  range_end: bytes(prefixRangeEnd(prefix) ?? '\0'),
});

/** A new connection, which is closed at the end of the test. */
export function connect(endpoint: string, token?: string, Client = EtcdGrpc): EtcdGrpc {
  const client = new Client(endpoint, token === undefined ? {} : { token });
  onTestFinished(() => client.close());
  return client;
}

export async function logIn(endpoint: string, password = PASSWORD, name = 'app'): Promise<string> {
  return (await connect(endpoint).call('Authenticate', { name, password })).token;
}

export async function startEtcdWithUser(count: number): Promise<StoreWithUser> {
  const members = await startEtcdMembers({ names: ['m1', 'm2'].slice(0, count) });
  onTestFinished(() => members.close());
  const endpoint = members.endpoints.at(-1) ?? '';
  const grant = (client: EtcdGrpc, prefix: string): Promise<unknown> =>
    client.call('RoleGrantPermission', {
      name: 'app',
      perm: { permType: 'READWRITE', ...keysUnder(prefix) },
    });

  const setup = connect(endpoint);
  for (const name of ['root', 'app']) {
    await setup.call('UserAdd', { name, password: tokenOf(name), options: { no_password: false } });
    await setup.call('RoleAdd', { name });
    await setup.call('UserGrantRole', { user: name, role: name });
  }

  await grant(setup, 'a/');
  await setup.call('AuthEnable', {});
  const root = connect(endpoint, await logIn(endpoint, tokenOf('root'), 'root'));
  return {
    endpoint,
    root,
    movePrefix: (prefix) =>
      root
        .call('RoleRevokePermission', { role: 'app', ...keysUnder('a/') })
        .then(() => grant(root, prefix)),
    changePassword: (password) => root.call('UserChangePassword', { name: 'app', password }),
    removeUser: () => root.call('UserDelete', { name: 'app' }),
    stopFirstMember: () => members.stop(0, 'SIGKILL'),
  };
}

export async function startNodesWithUser(count: number): Promise<StoreWithUser> {
  const nodes = new EtcdNodes();
  onTestFinished(() => nodes[Symbol.asyncDispose]());
  let line = `${PASSWORD} ${tokenOf('secret')} app write a/\n`;
  nodes.write('limited.token', line);
  await nodes.start(count);
  const edit = (from: string, to: string): Promise<unknown> => {
    line = line.replace(from, to);
    nodes.write('limited.token', line);
    return Promise.all(nodes.endpoints.map((_, at) => nodes.reload(at)));
  };

  return {
    endpoint: nodes.endpoints.at(-1) ?? '',
    root: nodes.client(count - 1),
    movePrefix: (prefix) => edit('a/', prefix),
    changePassword: (password) => edit(PASSWORD, password),
    removeUser: () => edit(line, ''),
    stopFirstMember: () => nodes.stopNode(0),
  };
}
