import { describe, expect, it } from 'vitest';
import { runShellLine } from '../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../commands/fake-cluster.ts';
import { cli } from './fake-io.ts';

const adviceIn = (err: string): string | undefined => /^ {2}(.* full-width: .*)$/m.exec(err)?.[1];
const inShell = (line: string, ...flags: readonly string[]) =>
  cli(['sh', ...flags], { input: `${line}\n` });

describe('a command that fails because of full-width characters', () => {
  it.each([
    ['partition n1，n2 / n3', '， is full-width: type n1,n2 instead'],
    ['partition n1 ／ n2', '／ is full-width: type / instead'],
    ['kill n1、n2', '、 is full-width: type n1,n2 instead'],
    ['kill ！leader', '！ is full-width: type !leader instead'],
    ['status。', '。 is full-width: type status instead'],
    ['ｐｕｔ a 1', 'ｐｕｔ is full-width: type put instead'],
    ['heal ３', '３ is full-width: type 3 instead'],
    ['put 名字，1 张三！ --ttl ３０s', '３０ is full-width: type 30s instead'],
    ['link n1 n2 --delay 80ms。。120ms', '。。 is full-width: type 80ms..120ms instead'],
    ['link n1 n2 --drop 20％', '％ is full-width: type 20% instead'],
    ['get a --consistency ｓｔａｌｅ', 'ｓｔａｌｅ is full-width: type stale instead'],
    ['put a 1 ——ttl 5s', '—— is full-width: type --ttl instead'],
    ['put a 1 --ttl＝5s', '＝ is full-width: type --ttl= instead'],
    ['put 名字 “张 三”', '“ and ” are full-width: type " instead'],
    ['put a ‘b c d’', "‘ and ’ are full-width: type ' instead"],
    ['put a "b c”', '” is full-width: type " instead'],
    ['put a ｛"b": 1｝', '｛ and ｝ are full-width: type { and } instead'],
    ["txn 'version（名，字） ＝ 0' then 'put a 1'", '（ ） ＝ are full-width: type ( ) = instead'],
  ])('names them in %s', async (line, advice) => {
    const { err, out, exit } = await inShell(line);
    expect({ advice: adviceIn(err), out, exit }).toEqual({ advice, out: '', exit: 2 });
  });

  it.each([
    ['fault kill n1，n2', '， is full-width: type n1,n2 instead'],
    ['put 名字 “张 三”', '“ and ” are full-width: type " instead'],
    ['get a --rev １２', '１２ is full-width: type 12 instead'],
    ['start ５', '５ is full-width: type 5 instead'],
    ['status --cluster ｄemo', 'ｄ is full-width: type demo instead'],
    ['import ／no／such。json', '／ and 。 are full-width: type / and . instead'],
  ])('names them on the command line in %s', async (line, advice) => {
    const { err } = await cli(line.split(' '), { opensRealClusters: line.includes('--cluster') });
    expect(adviceIn(err), err).toBe(advice);
  });

  it.each([
    'put a 你好 世界！',
    'put a b c！',
    'put a，b “c” --ttl soon',
    'put a "他说 “你 好”" --ttl soon',
    'revert user：1',
  ])('does not blame those of a key or a value in %s', async (line) => {
    const { err, exit } = await inShell(line);
    expect({ advice: adviceIn(err), exit }).toEqual({ advice: undefined, exit: 2 });
  });

  it('prints the same JSON, and the same lines for scenarios', async () => {
    const line = 'kill n1，n2';
    for (const { out } of [
      await inShell(line, '--json'),
      await cli(['fault', ...line.split(' '), '--json']),
    ]) {
      expect(JSON.parse(out).error).toMatchObject({
        message: 'there is no node "n1，n2"',
        next: expect.stringMatching(/^the nodes/),
      });
    }

    expect((await inShell(`${line} -w json`)).err).not.toContain('full-width');
    expect((await runShellLine(line, contextOf(fakeCluster()))).lines).toHaveLength(2);
  });
});

it('stores full-width characters as they were typed', async () => {
  expect((await inShell('put 名字：１ “张，三”\nget 名字：１\nget 名字:1')).out).toBe(
    'OK\n“张，三”\n',
  );
});
