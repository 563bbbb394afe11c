/**
 * Reads a JSON object with --flatten. Like json.ts, it keeps every value but a string exactly as it
 * is written.
 */

import { countLineEnds } from '../../../base/text/decoding.ts';
import { findJsonComplexityProblem } from '../../../protocol/calls/scan.ts';
import { excerpt, type Item, UnreadableError } from './items.ts';
import { JsonSplitter, splitMember } from './json-splitter.ts';
import {
  type AddLeaf,
  batchLeaves,
  collectLeaves,
  describeExcess,
  duplicateError,
  type Leaf,
  NESTED_LIMITS,
  readWhole,
  TOO_DEEP,
} from './nested.ts';
import { PLACEHOLDER, type Remark, remarkIf } from './remarks.ts';

const OBJECT_WITH_MEMBERS = /^\{(?!\s*\}$)/;

export async function* readFlatJson(
  source: AsyncIterable<string>,
): AsyncGenerator<readonly Item[]> {
  yield* batchLeaves(flattenJson(await readWhole(source)));
}

function flattenJson(text: string): readonly Leaf[] {
  if (/^\s*\[/.test(text)) {
    throw new UnreadableError('--flatten needs an object, but the file is an array', 1);
  }
  const excess = findJsonComplexityProblem(text, NESTED_LIMITS);
  if (excess === 'too-deep') throw new UnreadableError(TOO_DEEP, 1);
  if (excess === 'too-many-tokens') throw new UnreadableError(describeExcess('tokens'), 1);
  return collectLeaves((add) => addMembers(text, '', 1, add));
}

function addMembers(object: string, folder: string, firstLine: number, add: AddLeaf): void {
  const splitter = new JsonSplitter({ maxPartLength: NESTED_LIMITS.fileBytes });
  const linesByName = new Map<string, number>();
  for (const part of [...splitter.push(object), ...splitter.end()]) {
    const line = firstLine + part.line - 1;
    if (part.type === 'problem') throw new UnreadableError(part.text, line);
    const member = splitMember(part.text);
    if (member === null) throw new UnreadableError('not a member of a JSON object', line);
    const { name, source } = member;
    const key = folder + name;
    const earlierLine = linesByName.get(name);
    if (earlierLine !== undefined) throw duplicateError(key, line, earlierLine);
    linesByName.set(name, line);
    if (OBJECT_WITH_MEMBERS.test(source)) {
      const beforeValue = part.text.trim().slice(0, -source.length);
      addMembers(source, `${key}/`, line + countLineEnds(beforeValue), add);
    } else {
      add({ key, value: readValue(source, key, line), line, remarks: remarksOn(key, source) });
    }
  }
}

function remarksOn(key: string, source: string): readonly Remark[] {
  return [
    ...remarkIf(source.startsWith('['), 'list', key),
    ...remarkIf(source === 'null', 'null', key),
    ...remarkIf(PLACEHOLDER.test(source), 'variable', key),
  ];
}

function readValue(source: string, key: string, line: number): string {
  try {
    const value: unknown = JSON.parse(source);
    return typeof value === 'string' ? value : source;
  } catch {
    throw new UnreadableError(`the value of ${excerpt(key)} is not JSON`, line);
  }
}
