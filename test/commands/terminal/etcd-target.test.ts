import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  completeEtcdUrls,
  parseUrlList,
  readEtcdCredentials,
  readEtcdEndpoints,
} from '../../../src/commands/terminal/etcd-target.ts';

const PEM = '-----BEGIN CERTIFICATE-----\n';
let dir = '';
const file = (name: string): string => join(dir, name);
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-login-'));
  for (const name of ['ca', 'cert', 'key']) writeFileSync(file(name), `${PEM}${name}`);
  writeFileSync(file('password'), 'from file\n');
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const NONE = { certFile: null, keyFile: null, user: null, passwordFile: null };

describe('the login for etcd', () => {
  it('comes from the variables of etcdctl, and options win', async () => {
    const env = {
      ETCDCTL_CACERT: file('ca'),
      ETCDCTL_CERT: file('cert'),
      ETCDCTL_KEY: file('key'),
      ETCDCTL_USER: 'root:a:b',
    };

    expect(await readEtcdCredentials(NONE, null, env)).toEqual({
      ca: `${PEM}ca`,
      cert: `${PEM}cert`,
      key: `${PEM}key`,
      user: 'root',
      password: 'a:b',
    });

    const options = { ...NONE, user: 'ann', passwordFile: file('password') };
    expect(await readEtcdCredentials(options, null, env)).toMatchObject({
      user: 'ann',
      password: 'from file',
    });
  });

  it.each([
    ['a user without a password', { ...NONE, user: 'ann' }, /password of ann is missing/],
    ['a certificate without its key', { ...NONE, certFile: 'cert' }, /--cert needs --key/],
    [
      'a file that is no certificate',
      { ...NONE, certFile: 'password', keyFile: 'key' },
      /not a PEM file/,
    ],
    [
      'a file that is not there',
      { ...NONE, certFile: 'missing', keyFile: 'key' },
      /--cert: ENOENT/,
    ],
  ])('refuses %s', async (_, options, message) => {
    const [certFile, keyFile] = [options.certFile, options.keyFile].map((name) =>
      name === null ? null : file(name),
    );
    await expect(
      readEtcdCredentials(
        { ...options, certFile: certFile ?? null, keyFile: keyFile ?? null },
        null,
        {},
      ),
    ).rejects.toThrow(message);
  });
});

it('reads several endpoints from one word, as etcdctl does', () => {
  expect(parseUrlList(['https://a:2379,https://b:2379', 'https://c:2379'])).toHaveLength(3);
  expect(readEtcdEndpoints({})).toEqual(['127.0.0.1:2379']);
  expect(readEtcdEndpoints({ ETCDCTL_ENDPOINTS: '10.0.0.1:2379,https://b:2379' })).toEqual([
    '10.0.0.1:2379',
    'https://b:2379',
  ]);
});

it('completes host:port with TLS if there is a certificate file', () => {
  const given = ['a:2379', '[::1]:2379', 'http://b:2379'];
  const secure = ['https://a:2379', 'https://[::1]:2379', 'http://b:2379'];
  expect(completeEtcdUrls(given, { caFile: null }, {})).toEqual([
    'http://a:2379',
    'http://[::1]:2379',
    'http://b:2379',
  ]);
  expect(completeEtcdUrls(given, { caFile: 'ca.crt' }, {})).toEqual(secure);
  expect(completeEtcdUrls(given, { caFile: null }, { ETCDCTL_CERT: 'client.crt' })).toEqual(secure);
});

it('refuses a password in a url without repeating it', () => {
  expect(() => completeEtcdUrls(['https://root:hunter2@a:2379'], { caFile: null }, {})).toThrow(
    /^(?!.*hunter2).*password/,
  );
});
