import { describe, expect, it } from 'vitest';
import { parseScenarioScript, replaceExpectedOutputs } from '../../../src/lab/scenario/script.ts';

const script = (...lines: readonly string[]) => parseScenarioScript('a.txt', lines.join('\n'));
const STORY = [
  '# Title: a scenario.',
  'cluster 3',
  'put x 1',
  '----',
  'OK',
  '',
  'say The end.',
  'get x',
  '',
];

describe('a script', () => {
  it('has a title, a cluster, and paragraphs with what they print', () => {
    const { title, shape, blocks } = script(...STORY);
    expect({ title, shape }).toEqual({
      title: 'Title: a scenario.',
      shape: { nodes: 3, snapshotEntries: null },
    });

    expect(script('cluster 5 led by n1 with snapshots every 50').shape).toEqual({
      nodes: 5,
      snapshotEntries: 50,
    });

    expect(blocks.map(({ line, expected }) => ({ line, expected }))).toEqual([
      { line: 4, expected: ['OK'] },
      { line: 9, expected: null },
    ]);

    expect(blocks[0]?.sentences.map(({ line, text }) => `${line} ${text}`)).toEqual([
      '2 cluster 3',
      '3 put x 1',
    ]);
  });

  it('replaces the expected output', () => {
    const text = STORY.join('\n');
    const told = replaceExpectedOutputs(parseScenarioScript('a.txt', text), text, [
      ['OK', 'too'],
      ['"1"'],
    ]);

    expect(told.split('\n')).toEqual([
      ...STORY.slice(0, 5),
      'too',
      '',
      'say The end.',
      'get x',
      '----',
      '"1"',
      '',
    ]);

    expect(
      replaceExpectedOutputs(parseScenarioScript('a.txt', told), told, [[], []]).split('\n'),
    ).toEqual([...STORY.slice(0, 3), '', 'say The end.', 'get x', '']);
  });

  it.each([
    ['put x 1', 'a.txt:1: a scenario begins with its cluster; write cluster 5'],
    ['cluster 3\ncluster 3', 'a.txt:2: a scenario has one cluster'],
    ['cluster 12', 'a.txt:1: the number of nodes cannot be "12"; write a whole number from 1 to 9'],
    ['cluster 3\nkil n1', 'a.txt:2: there is no verb "kil"; did you mean kill?'],
    ['cluster 3\nwiat 2s', 'a.txt:2: there is no verb "wiat"; did you mean wait?'],
    [
      'cluster 3\nput x',
      'a.txt:2: put needs VALUE: the new value, up to 1 MiB; usage: put KEY VALUE [--ttl DURATION] [--lease ID] [--deadline DURATION] [--secret]',
    ],
    ['cluster 3\nat n1 kill n2', 'a.txt:2: kill cannot be sent to one node; write kill n2'],
    [
      'cluster 3\nkill random',
      'a.txt:2: a scenario must be repeatable, so it cannot use random; name a node',
    ],
    ['cluster 3\nlet leader = n1', 'a.txt:2: "leader" already selects nodes; choose another name'],
    [
      'cluster 3\nexpect n1 is folower',
      'a.txt:2: a node cannot be "folower"; did you mean follower?',
    ],
    [
      'cluster 3\nshow everything',
      'a.txt:2: "show everything" cannot be understood; write show log, or show log of n1,n2, or show roles, or show keys of $old',
    ],
    [
      'cluster 3\ngoal Win.\nrequire n2 can win else Too late.\n\ngoal Lead.\nexpect n2 is leader',
      'a.txt:2: this goal has no expect; add one, such as: expect n2 is leader',
    ],
    ['cluster 3\n\n----\nOK', 'a.txt:3: ---- has no statement above it'],
  ])('reports the line and the cause of an error: %j', (text, message) => {
    expect(() => parseScenarioScript('a.txt', text)).toThrow(expect.objectContaining({ message }));
  });
});
