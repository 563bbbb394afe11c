import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ClusterAudit } from '../../../src/cluster/audit-report.ts';
import { answerWhyQuestion } from '../../../src/commands/cluster/why-question.ts';
import { listUncompared } from '../../../src/explain/diagnosis/drift.ts';
import type { CredentialFingerprint } from '../../../src/protocol/calls/answers.ts';
import { FAKE_NOW, fakeClusterStatus, fakeIds } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const remote = { ...fakeClusterStatus(3), dir: null, operatorDir: './prod' };
const own = { kind: 'client', name: 'client', fingerprint: 'aa' } as const;
const billing = { kind: 'client', name: 'billing', fingerprint: 'bb' } as const;

/** `holders` accept the token of billing. */
function auditOf(
  holders: readonly string[],
  folder: readonly CredentialFingerprint[] | null,
): ClusterAudit {
  const credentials = new Map(
    fakeIds(3).map((id) => [id, holders.includes(id) ? [own, billing] : [own]]),
  );
  return {
    credentials,
    errors: new Map(),
    ...(folder !== null && { folder: { settings: {}, adopted: [], credentials: folder } }),
  };
}

describe('tokens', () => {
  it.each([
    [
      ['n3'],
      [own],
      'error',
      'n3 accepts the client token "billing" (bb), which is not in ./prod/client.token.',
    ],
    [
      ['n1', 'n2', 'n3'],
      [own],
      'error',
      'n1, n2 and n3 accept the client token "billing" (bb), which is not in ./prod/client.token.',
    ],
    [
      ['n1', 'n2'],
      [own, billing],
      'warn',
      'n3 does not accept the client token "billing" (bb), which is in ./prod/client.token.',
    ],
    [['n3'], null, 'error', 'n3 accepts the client token "billing" (bb), but n1 and n2 do not.'],
  ])('that %j accept are compared', (holders, folder, severity, text) => {
    expect(examine(remote, [], auditOf(holders, folder))).toMatchObject([
      { kind: 'credentials', severity, text },
    ]);
  });

  it('that are equal everywhere are no finding', () => {
    expect(examine(remote, [], auditOf(fakeIds(3), [own, billing]))).toEqual([]);
  });

  it.each([
    ['FORBIDDEN', 'that needs the admin token'],
    ['NO_QUORUM', 'no answer'],
  ] as const)('that a node does not report are said to be uncompared: %s', (kind, reason) => {
    const audit = { credentials: new Map(), errors: new Map([[asNodeId('n2'), kind]]) };
    expect(listUncompared(remote, audit)).toEqual([
      expect.stringContaining(`of n2 were not compared: ${reason}`),
    ]);
  });
});

describe('limited tokens', () => {
  const current = { kind: 'limited', name: 'app', fingerprint: 'cc' } as const;
  const examineWith = (...ofN3: readonly CredentialFingerprint[]) => {
    const credentials = new Map(
      fakeIds(3).map((id) => [id, [own, ...(id === 'n3' ? ofN3 : [current])]]),
    );
    return examine(remote, [], { ...auditOf([], [own, current]), credentials });
  };

  it('with outdated rules are one finding', () => {
    const text =
      'n3 accepts the limited token "app" (dd), but its rules or secrets differ from those in ./prod/limited.token.';
    expect(examineWith({ ...current, fingerprint: 'dd' })).toMatchObject([
      { severity: 'error', nodes: ['n3'], text },
    ]);
  });
});

describe('settings', () => {
  const running = (...all: readonly object[]) => ({
    ...remote,
    nodes: remote.nodes.map((node, at) => ({
      ...node,
      status: node.status && { ...node.status, settings: all[at] },
    })),
  });
  const slow = { electionMs: 900 };

  it('are compared with those of most nodes', () => {
    expect(examine(running(slow, slow, {}))).toMatchObject([
      {
        kind: 'settings',
        nodes: ['n3'],
        fix: expect.stringContaining('set "electionMs": 900 in the node.json of n3'),
      },
    ]);
  });

  it("are compared with the operator's folder if there is one", () => {
    expect(examine(running(slow, slow, {}), [], auditOf([], [own]))).toMatchObject([
      {
        kind: 'settings',
        nodes: ['n1', 'n2'],
        fix: expect.stringContaining('remove "electionMs" from'),
      },
    ]);
  });

  it('of an older release are not taken for defaults', () => {
    expect(examine(running(slow, slow))).toEqual([]);
  });
});

describe('a heartbeat that is not below the election timeout', () => {
  const withSettings = (settings: object, cluster = remote): typeof remote => ({
    ...cluster,
    nodes: cluster.nodes.map((node) => ({
      ...node,
      status: node.status && { ...node.status, settings },
    })),
  });

  it('is a finding, whose remedy restarts one node at a time', () => {
    const findings = examine(withSettings({ heartbeatMs: 500 }));
    expect(findings).toMatchObject([
      {
        kind: 'slow-heartbeat',
        text: expect.stringContaining('heartbeatMs 500 is not below electionMs 500'),
      },
    ]);

    expect(findings[0]?.remedy.at(-1)).toMatchObject({
      text: expect.stringMatching(/one at a time.*can-stop/),
    });

    expect(examine(withSettings({ heartbeatMs: 500, electionMs: 5_000 }))).toEqual([]);
    expect(
      examine(withSettings({ heartbeatMs: 500 }, { ...remote, nodes: fakeClusterStatus(1).nodes })),
    ).toEqual([]);
  });

  it.each([null, 'leader', 'n2'])('is named by why %s', (about) => {
    const context = {
      status: withSettings({ heartbeatMs: 1_000 }),
      events: [],
      wall: FAKE_NOW,
      failure: null,
    };
    expect(answerWhyQuestion(context, about, { marked: [], cursor: null }).join()).toContain(
      'heartbeatMs 1000',
    );
  });
});
