import { describe, expect, it } from 'vitest';
import { runScenarioScript, type ScenarioResult } from '../../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';

const tell = (lines: readonly string[], seed = 1): Promise<ScenarioResult> =>
  runScenarioScript(parseScenarioScript('a.txt', lines.join('\n')), (shape) =>
    VirtualEnvironment.open(shape, seed),
  );

describe('a scenario', () => {
  it('fails on unexpected output, and shows both versions', async () => {
    const { failure } = await tell(['cluster 3', 'put x 1', 'get x', '----', 'OK', '"2"']);
    expect(failure?.message.split('\n')).toEqual([
      'a.txt:4: the output differs from the expected output',
      '  expected  OK',
      '  expected  "2"',
      '  actual    OK',
      '  actual    "1"',
    ]);
  });

  it('fails on a false expectation, and shows the actual state', async () => {
    const { failure } = await tell(['cluster 3 led by n2', 'expect n1 is leader']);
    expect(failure?.message.split('\n')).toEqual([
      'a.txt:2: expect n1 is leader: the condition is false',
      '  n1: following n2',
      '  n2: leading in t1',
      '  the other: following n2',
    ]);
  });

  it('takes the commands of redis-cli and etcdctl, as the shell does', async () => {
    const { failure } = await tell([
      'cluster 1',
      'set b 2 nx',
      'get b --prefix',
      'dbsize',
      'exists b',
      '----',
      'none',
    ]);

    expect(failure?.message.split('\n').slice(-2)).toEqual([
      '  actual    (integer) 1',
      '  actual    (integer) 1',
    ]);
  });

  it('fails when a wait times out', async () => {
    const { failure } = await tell([
      'cluster 3 led by n1',
      'kill n2,n3',
      'wait for a leader in n2,n3',
    ]);
    expect(failure?.message).toContain(
      'a.txt:3: wait for a leader in n2,n3: still false after 20 s',
    );
  });

  it.each([
    'kill n2; kill n2; end kill n2; expect n2 is up',
    'kill n2; kill n2,n3; end kill n2,n3; wait until all agree',
    'pause n2; pause n2; end pause n2; expect n2 is up',
    'kill n2; pause n2; expect n2 is down; heal; wait until all agree',
    'resume all',
    'stall n2 2s; resume n2; expect n2 is up',
    'rot n2; wait until all agree; rot n3; wait until all agree',
    'repeat 150: cut n1 n2',
  ])('accepts a fault that changes nothing: %s', async (lines) => {
    expect((await tell(['cluster 3 led by n1', ...lines.split('; ')])).failure).toBeNull();
  });

  it('prints "no answer" for every call that only reads', async () => {
    const { outputs } = await tell([
      'cluster 1',
      'kill n1',
      'lease ls',
      'claim a --owner',
      'lease grant 5s',
    ]);
    expect(outputs).toEqual([['no answer', 'no answer', 'refused: it did not happen']]);
  });

  it('does not deny a member change that was proposed', async () => {
    const { failure } = await tell(['cluster 3 led by n1', 'kill n2', 'member remove n3 --force']);
    expect(failure?.message).toContain('may have been applied');
  });

  it('measures the age of faults in virtual time', async () => {
    const { outputs } = await tell(['cluster 3', 'kill n2 --for 5s', 'wait 2s', 'faults']);
    expect(outputs).toEqual([['1  kill n2  for 2.00 s  ends in 3.00 s  by scenario']]);
  });

  it('heals a fault when its time is over', async () => {
    const lines = [
      'cluster 3 led by n1',
      'kill n2 --for 1s',
      'put x 1',
      'wait 900ms',
      'expect n2 is down',
      'wait 2s',
      'expect x = 1 on n2',
    ];
    expect((await tell([...lines, '----', 'OK'])).failure).toBeNull();
  });

  it('watches across a change of leader, and repeats all writes of a command under their numbers', async () => {
    const { outputs } = await tell([
      'cluster 3 led by n1',
      'begin w: watch x --rev 1 --limit 2',
      'begin p: at n1 put x first --ttl 1h',
      'wait 1s',
      'kill n1',
      'wait for a leader',
      'retry p at leader',
      'put x second',
      'finish w',
    ]);

    expect(outputs).toEqual([
      ['p: OK', 'OK', expect.stringContaining('first'), expect.stringContaining('second')],
    ]);
  });

  it('fails when a command cannot be executed', async () => {
    const { failure } = await tell(['cluster 3', 'kill n7']);
    expect(failure?.message).toContain('a.txt:2: kill n7: there is no node "n7"');
  });

  it('refuses an undefined name', async () => {
    const { failure } = await tell(['cluster 3', 'let old = leader', 'kill $odl']);
    expect(failure?.message).toBe('a.txt:3: $odl is not defined; did you mean old?');
  });

  it.each([1, 2, 3, 4, 5])('prints the same for any leader and timing: seed %i', async (seed) => {
    const { failure, outputs } = await tell(
      [
        'cluster 5',
        'put x 1',
        'let old = leader',
        'kill $old',
        'wait for a leader',
        'put x 2',
        'restart $old',
      ]
        .concat(['wait until all agree', 'let new = leader', 'show roles', 'show log'])
        .concat([
          '----',
          'OK',
          'OK',
          'old: following new',
          'new: leading in t2',
          'the others: following new',
        ])
        .concat(['old', 'new', 'the others'].map((who) => `${who}: x=1@t1 -@t2 x=2@t2 |`)),
      seed,
    );

    expect({ failure, outputs: outputs.length }).toEqual({ failure: null, outputs: 1 });
  });

  it('takes the same virtual time each time', async () => {
    const times: number[] = [];
    for (let i = 0; i < 2; i += 1) {
      const script = parseScenarioScript(
        'a.txt',
        'cluster 5\nkill leader\nput x 1\nbegin w: at n1 put x 2 --deadline 2s\nfinish w\nwait 1s',
      );
      let env: VirtualEnvironment | null = null;
      await runScenarioScript(
        script,
        async (shape) => {
          env = await VirtualEnvironment.open(shape);
          return env;
        },
        { update: true, audience: { onOutput: () => void times.push(env?.now ?? 0) } },
      );
    }

    expect(times.length).toBe(4);
    expect(times.slice(2)).toEqual(times.slice(0, 2));
  });

  it('returns the first response to a repeated request', async () => {
    const { failure } = await tell(
      [
        'cluster 3 led by n1',
        'begin w: at n1 put x 1',
        'finish w',
        'put x 2',
        'retry w at n1',
        'get x',
        '----',
      ].concat(['w: OK', 'OK', 'w: OK', '"2"']),
    );

    expect(failure).toBeNull();
  });

  it('heals the fault that a statement has injected, and no other', async () => {
    const { failure } = await tell([
      'cluster 3 led by n1',
      'pause n2',
      'kill n3',
      'end pause',
      'wait until n2 is follower',
      'expect n3 is down',
      'end pause',
    ]);

    expect(failure?.message).toBe(
      'a.txt:7: no fault was injected by "pause"; write end, followed by the statement that injected the fault',
    );
  });
});
