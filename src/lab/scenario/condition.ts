/** Conditions that a scenario waits for or asserts. */
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseIntegerInRange } from '../../ops/commands/flag.ts';

export const SCENARIO_NODE_STATES = ['up', 'down', 'paused', 'leader', 'follower', 'leaderless'] as const;
/** State of a node that a scenario can expect. `leaderless`: the node runs, does not lead and knows no leader. */
export type ScenarioNodeState = (typeof SCENARIO_NODE_STATES)[number];

export type ScenarioCondition =
  | { readonly type: 'leader'; readonly among: string }
  | { readonly type: 'no-leader' }
  /** Condition of a scenario: the nodes have the same log, all of it committed and applied. */
  | { readonly type: 'agree'; readonly nodes: string }
  | { readonly type: 'follow'; readonly nodes: string; readonly leader: string }
  | { readonly type: 'standing'; readonly nodes: string; readonly standing: ScenarioNodeState; readonly not: boolean }
  /**
   * Condition of a scenario: the node has a snapshot on disk, and has compacted most of the entries that it covers. With `not`:
   * it has no snapshot.
   */
  | { readonly type: 'snapshot'; readonly nodes: string; readonly not: boolean }
  /** Condition of a scenario: the nodes have `count` log entries. Only entries that the scenario has added count. */
  | { readonly type: 'entries'; readonly nodes: string; readonly count: number }
  | { readonly type: 'value'; readonly key: string; readonly value: string | null; readonly nodes: string };

/** The syntax of all conditions that a scenario can wait for, with explanations, for the reference of the scenario language. */
export const SCENARIO_CONDITION_HELP: readonly (readonly [form: string, meaning: string])[] = [
  ['a leader, a leader in NODES', 'one of them leads, in the newest term that any node knows of'],
  ['no leader', 'no visible node leads'],
  ['NODES agree', 'they run and have the same log, all of it committed and applied'],
  ['NODES follow NODE', 'they take that node for the leader'],
  [`NODES are [not] ${SCENARIO_NODE_STATES.join('|')}`, 'leaderless: it runs and knows no leader'],
  ['NODES have N entries', 'that many of those that the scenario has added'],
  ['NODES have a snapshot, NODES have no snapshot', 'on their disks, taken by themselves or installed from a leader'],
  ['KEY = VALUE on NODES, KEY is absent on NODES', 'what each of them has in its own store'],
];

/** Parses a condition of a scenario, such as `all agree`. Throws a UsageError if it is invalid. */
export function parseScenarioCondition(text: string): ScenarioCondition {
  const words = text.trim();
  const condition = aboutLeaders(words) ?? aboutStores(words) ?? aboutNodes(words);
  if (condition === null) {
    throw new UsageError(`"${words}" is not a condition`, {
      next: `write ${SCENARIO_CONDITION_HELP.map(([form]) => form).join('; or ')}`,
    });
  }
  return condition;
}

function aboutLeaders(text: string): ScenarioCondition | null {
  if (text === 'no leader') return { type: 'no-leader' };
  const match = /^a leader(?: in (\S.*))?$/.exec(text);
  return match === null ? null : { type: 'leader', among: match[1] ?? 'all' };
}

function aboutStores(text: string): ScenarioCondition | null {
  const absent = /^(\S+) is absent on (\S.*)$/.exec(text);
  if (absent !== null) return { type: 'value', key: absent[1] ?? '', value: null, nodes: absent[2] ?? '' };
  const match = /^(\S+) = (\S+) on (\S.*)$/.exec(text);
  return match === null ? null : { type: 'value', key: match[1] ?? '', value: match[2] ?? '', nodes: match[3] ?? '' };
}

function aboutNodes(text: string): ScenarioCondition | null {
  const match = /^(\S.*?) (agrees?|follows?|has|have|is|are)(?: (\S.*))?$/.exec(text);
  const [, nodes = '', verb = '', rest = ''] = match ?? [];
  if (match === null) return null;
  if (verb.startsWith('agree')) return rest === '' ? { type: 'agree', nodes } : null;
  if (verb.startsWith('follow')) return rest === '' ? null : { type: 'follow', nodes, leader: rest };
  if (verb === 'has' || verb === 'have') {
    if (rest === 'a snapshot' || rest === 'no snapshot') return { type: 'snapshot', nodes, not: rest === 'no snapshot' };
    const entries = /^(no|\d+) entr(?:y|ies)$/.exec(rest);
    if (entries === null) return null;
    return {
      type: 'entries',
      nodes,
      count: entries[1] === 'no' ? 0 : parseIntegerInRange(entries[1] ?? '', 'the number', 0, 100_000),
    };
  }
  return standing(nodes, rest);
}

function standing(nodes: string, rest: string): ScenarioCondition {
  const not = rest.startsWith('not ');
  const word = not ? rest.slice(4) : rest;
  const found = SCENARIO_NODE_STATES.find((each) => each === word || `${each}s` === word);
  if (found === undefined) {
    const near = didYouMean(word, SCENARIO_NODE_STATES);
    throw new UsageError(`a node cannot be "${word}"`, { next: near ?? `it can be ${SCENARIO_NODE_STATES.join(', ')}` });
  }
  return { type: 'standing', nodes, standing: found, not };
}
