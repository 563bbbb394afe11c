/**
 * Each level of tests has one rig. "Write a test" in docs/internals/testing.md says which one to
 * use.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const SOURCES = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.tsx?$/.test(file))
  .toSorted()
  .map((file) => ({ file, text: readFileSync(join(import.meta.dirname, file), 'utf8') }));

const filesWith = (pattern: RegExp): string[] =>
  SOURCES.filter(({ text }) => pattern.test(text)).map(({ file }) => file);

it('creates simulated clusters only with simCluster', () => {
  expect(filesWith(/\b(new|extends) SimCluster\b/)).toEqual(['support/sim-cluster.ts']);
});

it("starts nodes in the test's process only with startEmbeddedNode", () => {
  expect(filesWith(/^import \{[^}]*\bstartNode[^}]*\} from '.*\/start-node\.ts'/m)).toEqual([
    // The independent model of recoveries runs its nodes on simulated hosts.
    'lab/recovery/world.ts',
    // This file tests the start itself.
    'store/node/start-node.test.ts',
    'support/node-group.ts',
  ]);
});
