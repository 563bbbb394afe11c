/**
 * Changes of a real member of etcd from a real terminal: each is shown first, and runs only after a
 * yes.
 */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { openEtcdCluster } from '../../src/drivers/etcd/open-etcd.ts';
import { type EtcdMembers, startEtcdMembers } from '../support/etcd-members.ts';
import { needs } from '../support/programs.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';

const has = (part: string) => (text: string) => text.replace(/[\s│]+/g, ' ').includes(part);

describe('a change of etcd', needs('etcd'), () => {
  let etcd: EtcdMembers;
  let driver: ClusterDriver;
  const stored = async (key: string) => (await driver.kv.get(key)).kv?.value;
  function open(...args: string[]): PtyScreen {
    const screen = new PtyScreen([...args, ...etcd.urls], etcd.dir, 160, 30);
    onTestFinished(() => screen.close());
    return screen;
  }

  beforeAll(async () => {
    etcd = await startEtcdMembers({ names: ['n1'] });
    driver = await openEtcdCluster(etcd.urls, { watch: false, credentials: etcd.credentials });
  });
  afterAll(async () => {
    await driver.close();
    await etcd.close();
  });

  it('waits for a yes in the console', async () => {
    await driver.kv.put('fruit', 'fig');
    const screen = open('attach', '--write');
    await screen.until(has('n1 leads'));
    await screen.press('8', has('SHELL'));
    await screen.press('del fruit\r', has('deletes "fruit", which holds "fig"'));
    await answer(screen, 'n', screen.until(has('cancelled')));

    // Ctrl-U: the answer may have been given once more, to the prompt.
    await screen.press('\x15put fruit pear\r', has('sets "fruit", which holds "fig"'));
    expect(await stored('fruit')).toBe('fig');
    await answer(screen, 'y', screen.until(has('OK')));
    expect(await stored('fruit')).toBe('pear');
    await screen.press('\x15member add n2=127.0.0.1:1 --learner\r', has('y/N'));
  });

  it.each([
    [['txn', 'del a', 'put b 1'], 'may delete 1 key ("a"), may set 1 key ("b")'],
    [['cas', 'b', '1', '--absent'], 'sets "b" if the comparison holds'],
  ])('asks before %j too', async (args, preview) => {
    const asking = open(...args, '--url');
    await asking.until(has(`${preview}. Continue? y/N`));
    asking.keys('n\r');
    expect([await asking.exited, await stored('b')]).toEqual([1, undefined]);
  });

  it('waits for a yes on the command line, unless --yes is given', async () => {
    const asking = open('put', 'tree', 'oak', '--url');
    await asking.until(has('creates "tree" with "oak". Continue? y/N'));
    asking.keys('n\r');
    expect([await asking.exited, await stored('tree')]).toEqual([1, undefined]);
    expect([
      await open('put', 'tree', 'oak', '--yes', '--url').exited,
      await stored('tree'),
    ]).toEqual([0, 'oak']);
  });
});
