import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import { explainNodeState } from '../../src/explain/why-node.ts';
import {
  databaseOfMiB,
  statusesOfDatabases,
  statusOfFullDatabase,
} from '../support/fake-databases.ts';
import { FAKE_NOW, withNode } from '../support/fake-picture.ts';
import { examine } from '../support/findings.ts';

describe('the doctor on databases', () => {
  it('finds nothing wrong with half-full files', () => {
    expect(examine(statusesOfDatabases())).toEqual([]);
  });

  it('names the full database first, with all that gives it room, then the silent node with what it lacks', () => {
    expect(
      examine(statusOfFullDatabase()).map(({ evidence, fix, kind, text }) => [
        kind,
        [text, ...evidence].join(' '),
        fix,
      ]),
    ).toEqual([
      [
        'alarm',
        expect.stringContaining('the database of n2 has reached its quota'),
        'compact; defragment all; disarm',
      ],
      [
        'node-down',
        expect.stringContaining('It lacks 32,427 entries'),
        expect.stringContaining('n3'),
      ],
    ]);
  });

  it.each([
    ['free room in the file', databaseOfMiB(40, 90, 100), 'defragment n3'],
    [
      'old revisions',
      databaseOfMiB(88, 90, 100),
      'compact; defragment n3; or raise --quota-backend-bytes',
    ],
  ])('near the quota it says what helps: %s', (_, database, fix) => {
    expect(examine(withNode(statusesOfDatabases(), 'n3', { database }, {}))).toMatchObject([
      { kind: 'quota-near', fix },
    ]);
  });

  it('finds files of which little is in use, unless they are small', () => {
    const large = databaseOfMiB(100, 900, 4_096);
    const small = databaseOfMiB(1, 9, 4_096);
    expect(examine(withNode(statusesOfDatabases(), 'n3', { database: large }, {}))).toMatchObject([
      { kind: 'fragmented' },
    ]);
    expect(examine(withNode(statusesOfDatabases(), 'n3', { database: small }, {}))).toEqual([]);
  });
});

it('why tells of a silent node what its leader knows', () => {
  const context = { status: statusOfFullDatabase(), events: [], wall: FAKE_NOW, failure: null };
  expect(explainNodeState(context, asNodeId('n3')).join(' ')).toMatch(
    /paused, or its disk hangs.*n1 sends it the 32,427 entries/,
  );
});

describe('the preview', () => {
  const all = ['n1', 'n2', 'n3'].map(asNodeId);

  it('of a defragmentation has the order, leaves silent nodes out, and says when writes stop', () => {
    const well = predictActionConsequence(statusesOfDatabases(), {
      type: 'defragment',
      nodes: all,
    });

    expect(well.text).toMatch(/^n2, then n3, then n1: .*frees at least 18 MiB$/);
    const ill = predictActionConsequence(statusOfFullDatabase(), {
      type: 'defragment',
      nodes: all,
    });

    expect(ill).toMatchObject({
      level: 1,
      text: expect.stringMatching(/^n2, then n1: .*writes stop.*n3 is skipped/),
    });
  });

  it('of a compaction and of a disarmed alarm that would come back asks first', () => {
    const status = statusOfFullDatabase();
    expect(predictActionConsequence(status, { type: 'compact', revision: null })).toMatchObject({
      level: 1,
      text: expect.stringMatching(/24700 \(the newest\)/),
    });
    expect(predictActionConsequence(status, { type: 'disarm' })).toMatchObject({
      level: 1,
      text: expect.stringMatching(/n2 is still full/),
    });
    const emptied = withNode(status, 'n2', { database: databaseOfMiB(1, 1, 95) }, {});
    expect(predictActionConsequence(emptied, { type: 'disarm' }).level).toBe(0);
  });
});
