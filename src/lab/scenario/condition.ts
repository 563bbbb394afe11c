/** Conditions that a scenario waits for or asserts. */
import { citeManualPage } from '../../base/text/package-paths.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseIntegerInRange } from '../../commands/flag.ts';

const SCENARIO_NODE_STATES = [
  'up',
  'down',
  'paused',
  'leader',
  'candidate',
  'follower',
  'leaderless',
] as const;
/**
 * State of a node that a scenario can expect. `leaderless`: the node runs, does not lead and knows
 * no leader.
 */
export type ScenarioNodeState = (typeof SCENARIO_NODE_STATES)[number];

export type ScenarioCondition =
  | { readonly type: 'leader'; readonly among: string }
  | { readonly type: 'no-leader' | 'elected' }
  /** Condition of a scenario: the nodes have the same log, all of it committed and applied. */
  | { readonly type: 'agree'; readonly nodes: string }
  | { readonly type: 'follow'; readonly nodes: string; readonly leader: string }
  | {
      readonly type: 'standing';
      readonly nodes: string;
      readonly standing: ScenarioNodeState;
      readonly not: boolean;
    }
  /**
   * The nodes have a snapshot on disk and have compacted most of its entries. With `not`: they have
   * no snapshot.
   */
  | { readonly type: 'snapshot'; readonly nodes: string; readonly not: boolean }
  /**
   * Condition of a scenario: the nodes have `count` log entries. Only entries that the scenario has
   * added count.
   */
  | { readonly type: 'entries'; readonly nodes: string; readonly count: number }
  | {
      readonly type: 'value';
      readonly key: string;
      readonly value: string | null;
      readonly nodes: string;
    }
  /** `entry` is a write such as `x=1`. `nodes` is null for a majority of the voters. */
  | {
      readonly type: 'in-log';
      readonly entry: string;
      readonly nodes: string | null;
      readonly not: boolean;
    }
  | { readonly type: 'committed'; readonly entry: string }
  | { readonly type: 'can-win'; readonly nodes: string }
  | { readonly type: 'would-vote'; readonly nodes: string; readonly candidate: string }
  | { readonly type: 'split-vote' };

export const SCENARIO_CONDITION_HELP: readonly (readonly [syntax: string, meaning: string])[] = [
  [
    'a leader, a leader in NODES',
    'one of them leads the newest term and has committed an entry in it',
  ],
  ['an elected leader', 'a running node leads, even if it has not committed an entry yet'],
  ['no leader', 'no running node leads'],
  [
    'a split vote',
    'several candidates share the votes of the newest term, and the running nodes cannot give one a majority',
  ],
  ['NODES agree', 'they run and have the same log, all of it committed and applied'],
  ['NODES follow NODE', 'they accept that node as their leader'],
  [`NODES are [not] ${SCENARIO_NODE_STATES.join('|')}`, 'leaderless: it runs and knows no leader'],
  ['NODES would vote for NODE', 'the log of that node is at least as up to date as each of theirs'],
  ['NODES can win', 'a majority would vote for each of them'],
  ['NODES have N entries', 'only the entries that the scenario has added count'],
  [
    'NODES have x=1, NODES lack x=1, a majority has x=1',
    'this write is in their logs, or is not; in virtual time also on a stopped node',
  ],
  ['x=1 is committed', 'a running node knows that this write is committed'],
  [
    'NODES have a snapshot, NODES have no snapshot',
    'on their disks, taken by themselves or installed from a leader',
  ],
  ['KEY = VALUE on NODES, KEY is absent on NODES', 'each of them has this in its own store'],
];

const EXAMPLES = [
  'a leader',
  'no leader',
  'n2 is leader',
  'all agree',
  'n2 has x=1',
  'x=1 is committed',
];

export function parseScenarioCondition(text: string): ScenarioCondition {
  const words = text.trim();
  const condition =
    parseLeaders(words) ?? parseStores(words) ?? parseLogs(words) ?? parseNodes(words);
  if (condition !== null) return condition;
  throw new UsageError(`"${words}" is not a condition`, {
    next: `try ${EXAMPLES.map((each) => `"${each}"`).join(', ')}; ${citeManualPage('docs/reference/scenarios.md')} lists all`,
  });
}

function parseLeaders(text: string): ScenarioCondition | null {
  if (text === 'no leader') return { type: 'no-leader' };
  if (text === 'an elected leader') return { type: 'elected' };
  if (text === 'a split vote') return { type: 'split-vote' };
  if (text.endsWith(' can win')) {
    return { type: 'can-win', nodes: text.slice(0, -' can win'.length) };
  }
  const [, nodes = '', candidate] = /^(\S.*) would vote for (\S+)$/.exec(text) ?? [];
  if (candidate !== undefined) return { type: 'would-vote', nodes, candidate };
  const match = /^a leader(?: in (\S.*))?$/.exec(text);
  return match === null ? null : { type: 'leader', among: match[1] ?? 'all' };
}

function parseLogs(text: string): ScenarioCondition | null {
  const [, committed] = /^(\S+=\S+) is committed$/.exec(text) ?? [];
  if (committed !== undefined) return { type: 'committed', entry: committed };
  const [, nodes = '', verb = '', entry] = /^(\S.*?) (has|have|lacks?) (\S+=\S+)$/.exec(text) ?? [];
  if (entry === undefined) return null;
  return {
    type: 'in-log',
    entry,
    nodes: nodes === 'a majority' ? null : nodes,
    not: verb.startsWith('lack'),
  };
}

function parseStores(text: string): ScenarioCondition | null {
  const absent = /^(\S+) is absent on (\S.*)$/.exec(text);
  if (absent !== null) {
    return { type: 'value', key: absent[1] ?? '', value: null, nodes: absent[2] ?? '' };
  }
  const match = /^(\S+) = (\S+) on (\S.*)$/.exec(text);
  return match === null
    ? null
    : { type: 'value', key: match[1] ?? '', value: match[2] ?? '', nodes: match[3] ?? '' };
}

function parseNodes(text: string): ScenarioCondition | null {
  const match = /^(\S.*?) (agrees?|follows?|has|have|is|are)(?: (\S.*))?$/.exec(text);
  const [, nodes = '', verb = '', rest = ''] = match ?? [];
  if (match === null) return null;
  if (verb.startsWith('agree')) return rest === '' ? { type: 'agree', nodes } : null;
  if (verb.startsWith('follow')) {
    return rest === '' ? null : { type: 'follow', nodes, leader: rest };
  }
  if (verb === 'has' || verb === 'have') {
    if (rest === 'a snapshot' || rest === 'no snapshot') {
      return { type: 'snapshot', nodes, not: rest === 'no snapshot' };
    }
    const entries = /^(no|\d+) entr(?:y|ies)$/.exec(rest);
    if (entries === null) return null;
    return {
      type: 'entries',
      nodes,
      count:
        entries[1] === 'no' ? 0 : parseIntegerInRange(entries[1] ?? '', 'the number', 0, 100_000),
    };
  }

  return parseRole(nodes, rest);
}

function parseRole(nodes: string, rest: string): ScenarioCondition {
  const not = rest.startsWith('not ');
  const word = not ? rest.slice(4) : rest;
  const found = SCENARIO_NODE_STATES.find((each) => each === word || `${each}s` === word);
  if (found === undefined) {
    const near = didYouMean(word, SCENARIO_NODE_STATES);
    throw new UsageError(`a node cannot be "${word}"`, {
      next: near ?? `it can be ${SCENARIO_NODE_STATES.join(', ')}`,
    });
  }
  return { type: 'standing', nodes, standing: found, not };
}
