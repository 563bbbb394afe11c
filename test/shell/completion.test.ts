import { describe, expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import {
  commonCompletionPrefix,
  completeCommandLine,
  remainingArgumentsHint,
  suggestFromHistory,
} from '../../src/shell/completion.ts';
import { clusterStatusOf, fakeCluster } from '../commands/fake-cluster.ts';

const cluster = fakeCluster();
for (const key of ['user:1', 'user:2', 'user 3', 'zebra']) await cluster.kv.put(key, 'x');

async function offers(line: string): Promise<string[]> {
  const completion = await completeCommandLine(line, line.length, cluster);
  return completion.candidates.map((candidate) => candidate.text);
}

describe('complete', () => {
  it('offers commands, also after "fault"', async () => {
    expect(await offers('pa')).toEqual(['pause', 'partition']);
    expect(await offers('fault iso')).toEqual(['isolate']);
    expect(await offers('po')).toEqual(['power-loss']);
    expect(await offers('disk n1 --fail ')).toEqual(['write', 'sync']);
    expect(await offers('')).toContain('help');
  });

  it('offers commands in any case, and after "help"', async () => {
    expect(await offers('GE')).toEqual(['get']);
    expect(await offers('help ra')).toEqual(['range']);
    expect(await offers('help fault iso')).toEqual(['isolate']);
    expect(await offers('help get ')).toEqual([]);
  });

  it('offers aliases only if no command name matches', async () => {
    expect(await offers('se')).toEqual(['search']);
    expect(await offers('set')).toEqual(['set', 'setnx', 'setex']);
    expect(await offers('exi')).toEqual(['exists']);
    expect(await offers('exists us')).toEqual(['"user 3"', 'user:']);
    expect(await offers('mov')).toEqual(['move-leader']);
    expect(remainingArgumentsHint('set ')).toContain('KEY VALUE');
  });

  it('offers the keys of the cluster, quoted where they must be', async () => {
    expect(await offers('get user')).toEqual(['"user 3"', 'user:']);
    expect(await offers('get "user ')).toEqual(['"user 3"']);
  });

  it('offers nodes and words for nodes, also in the middle of a list', async () => {
    expect(await offers('kill n')).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
    expect(await offers('kill n1,lea')).toEqual(['n1,leader']);
    expect(await offers('kill !lea')).toEqual(['!leader']);
    expect(await offers('partition r')).toEqual(['random', 'ring']);
    expect(await offers('why re')).toEqual(['refused']);
  });

  it('offers flags that are not yet there, and their choices', async () => {
    expect(await offers('range --re')).toEqual(['--reverse', '--rev', '--read-from']);
    expect(await offers('range --reverse --re')).toEqual(['--rev', '--read-from']);
    expect(await offers('get k --consistency ')).toEqual(['linearizable', 'lease', 'stale']);
    expect(await offers('range --prefix user:')).toEqual(['user:1', 'user:2']);
    expect(await offers('undo -')).toEqual(['-w']);
    expect(await offers('get -w ta')).toEqual(['table']);
    expect(await offers('get -w table us')).toEqual(['"user 3"', 'user:']);
    expect(remainingArgumentsHint('get -w ')).toBe('simple|table|json');
    expect(remainingArgumentsHint('get -w json ')).toMatch(/^KEY /);
  });

  it('offers nothing where no argument is valid', async () => {
    expect(await offers('nosuch x')).toEqual([]);
    expect(await offers('put k v ')).toEqual([]);
    expect(await offers('put k "\\q')).toEqual([]);
  });

  it('offers only what this cluster supports', async () => {
    const plain = fakeCluster(clusterStatusOf(3), []);
    const completion = await completeCommandLine('ki', 2, plain);
    expect(completion.candidates).toEqual([]);
  });

  it('offers no keys when the cluster does not answer', async () => {
    cluster.failWith = new RpcError('NO_QUORUM');
    expect(await offers('get us')).toEqual([]);
  });

  it('finds the common prefix of all candidates', async () => {
    const line = 'get user:';
    expect(
      commonCompletionPrefix(await completeCommandLine('get us', 6, cluster), 'get us'),
    ).toBeNull();

    expect(
      commonCompletionPrefix(
        {
          from: 4,
          to: 9,
          candidates: [
            { text: 'user:10', summary: '' },
            { text: 'user:11', summary: '' },
          ],
        },
        line,
      ),
    ).toBe('user:1');
  });
});

describe('hints', () => {
  it('shows the newest line that begins like this one', () => {
    const history = ['put a 1', 'get a', 'put b 2'];
    expect(suggestFromHistory('put', history, new Set(history))).toBe(' b 2');
    expect(suggestFromHistory('', history, new Set(history))).toBe('');
    expect(suggestFromHistory('put b 2', history, new Set(history))).toBe('');
  });

  it.each([
    ['get a', true],
    ['help put', true],
    ['del --prefix a/ --dry-run', true],
    ['del --prefix a/', false],
    ['5 put a 1', false],
    ['setnx a 1', false],
    ['fault kill n1', false],
    ['at n1 put a 1', false],
  ])('offers %s from before this cluster was opened: %s', (line, isOffered) => {
    expect(suggestFromHistory(line.slice(0, 3), [line], new Set())).toBe(
      isOffered ? line.slice(3) : '',
    );
  });

  it('names what is still missing', () => {
    expect(remainingArgumentsHint('put ')).toBe(
      'KEY VALUE [--ttl] [--lease] [--deadline] [--secret]',
    );
    expect(remainingArgumentsHint('put k ')).toBe(
      'VALUE [--ttl] [--lease] [--deadline] [--secret]',
    );
    expect(remainingArgumentsHint('range --limit ')).toBe('NUMBER');
    expect(remainingArgumentsHint('pu')).toBe('');
  });

  it('keeps naming it while a word is typed', () => {
    expect(remainingArgumentsHint('put')).toBe(
      'KEY VALUE [--ttl] [--lease] [--deadline] [--secret]',
    );

    expect(remainingArgumentsHint('put k')).toBe('VALUE [--ttl] [--lease] [--deadline] [--secret]');
    expect(remainingArgumentsHint('put k "two wor')).toBe(
      '[--ttl] [--lease] [--deadline] [--secret]',
    );

    expect(remainingArgumentsHint('range --limit')).toBe('NUMBER');
    expect(remainingArgumentsHint('fault isolate')).toBe('[NODES] [--for]');
    expect(remainingArgumentsHint('5 put k')).toBe(
      'VALUE [--ttl] [--lease] [--deadline] [--secret]',
    );
  });
});
