/** Changes of a real member of etcd from a real terminal: each is shown first, and runs only after a yes. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freshHome } from '../process/in-home.ts';
import { isEtcdInstalled, skippedWithoutEtcd, startEtcdUnderTest } from '../support/etcd-under-test.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';

const has = (part: string) => (text: string) => text.replace(/[\s│]+/g, ' ').includes(part);

describe.skipIf(!isEtcdInstalled)(`a change of etcd${skippedWithoutEtcd}`, () => {
  const home = freshHome();
  let etcd: Awaited<ReturnType<typeof startEtcdUnderTest>>;
  const stored = async (key: string) => (await etcd.driver.kv.get(key)).kv?.value;
  function open(...args: string[]): PtyScreen {
    const screen = new PtyScreen([...args, ...etcd.urls], home.path, 160, 30);
    home.atEnd(() => screen.close());
    return screen;
  }

  beforeAll(async () => {
    etcd = await startEtcdUnderTest({ count: 1 });
  });
  afterAll(() => etcd.close());

  it('waits for a yes in the console', async () => {
    await etcd.driver.kv.put('fruit', 'fig');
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
    expect([await open('put', 'tree', 'oak', '--yes', '--url').exited, await stored('tree')]).toEqual([0, 'oak']);
  });
});
