/**
 * Parses a scenario file: paragraphs of statements, each followed by a line `----` and the expected
 * output.
 */

import type { ScenarioClusterSpec } from './environment.ts';
import { ScenarioScriptError } from './script-error.ts';
import { parseScenarioStatement, type ScenarioStatement } from './statement.ts';

export interface ScenarioLine {
  readonly line: number;
  readonly text: string;
  readonly statement: ScenarioStatement;
}

/**
 * One paragraph of a scenario: its statements and the expected result below them; `expected` is
 * null without one.
 */
export interface ScenarioBlock {
  readonly sentences: readonly ScenarioLine[];
  readonly expected: readonly string[] | null;
  /**
   * Line number of the `----` below the block's statements; the block's last line if it expects no
   * output.
   */
  readonly line: number;
}

export interface ScenarioScript {
  readonly file: string;
  readonly title: string;
  readonly shape: ScenarioClusterSpec;
  readonly blocks: readonly ScenarioBlock[];
}

const RULE = '----';

export function parseScenarioScript(file: string, text: string): ScenarioScript {
  const lines = text.split(/\r?\n/);
  const blocks: ScenarioBlock[] = [];
  let at = 0;
  while (at < lines.length) {
    const sentences: ScenarioLine[] = [];
    for (; at < lines.length && lines[at]?.trim() !== '' && lines[at] !== RULE; at += 1) {
      const sentence = parseLine(file, at + 1, lines[at]?.trim() ?? '');
      if (sentence !== null) sentences.push(sentence);
    }
    const line = at + 1;
    let expected: string[] | null = null;
    if (lines[at] === RULE) {
      const from = at + 1;
      while (at < lines.length && lines[at]?.trim() !== '') at += 1;
      expected = lines.slice(from, at);
    }
    if (sentences.length > 0) {
      blocks.push({ sentences, expected, line });
    } else if (expected !== null) {
      throw new ScenarioScriptError(file, line, `${RULE} has no statement above it`);
    }
    at += 1;
  }

  checkGoals(file, blocks);
  return { file, title: titleOf(lines), shape: clusterSpecOf(file, blocks), blocks };
}

/** A goal without an `expect` would be reached before the student has done anything. */
function checkGoals(file: string, blocks: readonly ScenarioBlock[]): void {
  let open: number | null = null;
  for (const { line, statement } of blocks.flatMap(({ sentences }) => sentences)) {
    if (statement.type === 'expect' && statement.otherwise === undefined) open = null;
    if (statement.type !== 'say' || statement.role !== 'goal') continue;
    if (open !== null) break;
    open = line;
  }

  if (open !== null) {
    throw new ScenarioScriptError(
      file,
      open,
      'this goal has no expect',
      'add one, such as: expect n2 is leader',
    );
  }
}

function parseLine(file: string, line: number, text: string): ScenarioLine | null {
  if (text.startsWith('#')) return null;
  return {
    line,
    text,
    statement: ScenarioScriptError.within(file, line, () => parseScenarioStatement(text)),
  };
}

function titleOf(lines: readonly string[]): string {
  const [first = ''] = lines;
  return first.startsWith('#') ? first.replace(/^#+\s*/, '') : '';
}

/**
 * The cluster must be declared in the first statement, so that every scenario starts from a known
 * state.
 */
function clusterSpecOf(file: string, blocks: readonly ScenarioBlock[]): ScenarioClusterSpec {
  const statements = blocks
    .flatMap(({ sentences }) => sentences)
    .filter(({ statement }) => statement.type !== 'say');

  const [first, ...others] = statements;
  if (first?.statement.type !== 'cluster') {
    throw new ScenarioScriptError(
      file,
      first?.line ?? 1,
      'a scenario begins with its cluster',
      'write cluster 5',
    );
  }

  const second = others.find(({ statement }) => statement.type === 'cluster');
  if (second !== undefined) {
    throw new ScenarioScriptError(file, second.line, 'a scenario has one cluster');
  }

  return first.statement.shape;
}

export function replaceExpectedOutputs(
  script: ScenarioScript,
  text: string,
  outputs: readonly (readonly string[])[],
): string {
  const lines = text.split(/\r?\n/);
  for (const [i, block] of [...script.blocks.entries()].reverse()) {
    const output = outputs[i] ?? [];
    const fresh = output.length === 0 ? [] : [RULE, ...output];
    if (block.expected !== null) lines.splice(block.line - 1, 1 + block.expected.length, ...fresh);
    else lines.splice(block.line - 1, 0, ...fresh);
  }
  return lines.join('\n');
}
