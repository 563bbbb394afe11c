import { describe, expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { findClickTarget, plainText, rowWidth } from '../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { groupNodes } from '../../../src/console/state/node-groups.ts';
import { drawNodes, measureNodes } from '../../../src/console/widgets/node-cards.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';
import { partitionedUnderLoad } from '../../support/loaded-scenes.ts';

const draw = (
  status: ClusterStatus,
  width = 120,
  height = 7,
  glyphs = UTF8_GLYPHS,
): ReturnType<typeof drawNodes> =>
  drawNodes({ status, glyphs, now: 0, cursor: asNodeId('n2') }, width, height);
const text = (...args: Parameters<typeof draw>): string =>
  draw(...args)
    .map(plainText)
    .join('\n');
const withFaults = (...commands: readonly string[]): ClusterStatus => ({
  ...fakeClusterStatus(5),
  faults: commands.map((command, i) => fakeFault(i + 1, command)),
});
const groupsOf = (status: ClusterStatus): readonly string[] =>
  groupNodes(status).map(
    ({ nodes, hasQuorum }) => `${nodes.map(({ id }) => id).join()}${hasQuorum ? ' quorum' : ''}`,
  );

describe('the groups of nodes', () => {
  it('are the sides of a partition', () => {
    expect(groupsOf(withFaults('partition n1,n4 / n2,n3,n5'))).toEqual([
      'n1,n4',
      'n2,n3,n5 quorum',
    ]);
  });

  it('leave a restarted node time to connect', () => {
    const unconnected = (uptimeMs: number): ClusterStatus =>
      fakeClusterStatus(3).nodes.reduce((cluster, { id, status }) => {
        const links =
          status?.links.map((link) => ({
            ...link,
            connected: id !== 'n3' && link.peer !== 'n3',
          })) ?? [];
        return withNode(
          cluster,
          id,
          {},
          { links, ...(id === 'n3' && { uptimeMs: asMillis(uptimeMs) }) },
        );
      }, fakeClusterStatus(3));

    expect([800, 9_000].map(unconnected).map(groupsOf)).toEqual([
      ['n1,n2,n3 quorum'],
      ['n1,n2 quorum', 'n3'],
    ]);
  });

  it('are not joined by a node that is down, which does not count for the quorum', () => {
    const status = withNode(withFaults('partition n1,n4 / n2,n3,n5'), 'n3', { state: 'down' });
    expect(groupsOf(status)).toEqual(['n1,n4', 'n2,n3,n5']);
  });

  it('stay one for a one-way cut and for a bridge, whose cards name the lost peers', () => {
    expect(groupsOf(withFaults('partition n1,n2,n3 / n3,n4,n5'))).toEqual([
      'n1,n2,n3,n4,n5 quorum',
    ]);
    expect(text(withFaults('link n2 n4 --drop 1'))).toContain('cannot reach n4');
  });
});

describe('the cards', () => {
  it('show the leader, the wall and the votes', () => {
    const lines = text(partitionedUnderLoad()).split('\n');
    expect(lines[0]).toMatch(
      /majority: serves reads and writes +╳╳╳ +minority: cannot elect a leader/,
    );
    expect(lines[1]).toMatch(/┏━ n1 ━+┓ ╭─ ▸n2 .* ╳╳╳ ╭─ n4/);
    expect(lines[2]).toMatch(/LEADER.*follower.*follower.*╳╳╳.*pre-vote/);
    expect(lines.at(-1)).toContain('has 2, needs 3');
    expect(lines[4]).toMatch(/commit +3500.*commit +2400/);
  });

  it.each([60, 80, 120, 200])(
    'keep the votes of a candidate apart from its role at %i columns',
    (width) => {
      const drawn = text(partitionedUnderLoad(), width, 8);
      expect(drawn).toContain('◐ pre-vote');
      expect(drawn).toContain('2, needs 3');
      expect(drawn).not.toMatch(/pre-vote [\d●]/);
    },
  );

  it('do not promise writes to a majority with bad links', () => {
    expect(text(withFaults('isolate n5', 'link n1 n2 --drop 1 --only append'))).toMatch(
      /majority +╳/,
    );
  });

  it('select their node on a click', () => {
    expect(findClickTarget(draw(fakeClusterStatus(5))[3] ?? [], 110)).toEqual({
      type: 'node',
      node: 'n5',
    });
  });

  it('tell long host names apart', () => {
    const status = fakeClusterStatus(3);
    const nodes = status.nodes.map((node, i) => ({
      ...node,
      id: asNodeId(`k8s-master-${i + 1}.eu-west.example.org`),
    }));
    expect(text({ ...status, nodes }, 80)).toMatch(/master-1.*master-2.*master-3/);
  });

  it('become a table with the same wall if they do not fit', () => {
    expect(text(partitionedUnderLoad(), 60, 8)).toMatch(
      /n3 +○ follower +term 2 +commit 3500.*\n.*╳ below is the minority.*\n.*n4 +◐ pre-vote/,
    );
  });

  it('show every node of one to nine, within the width and in ASCII', () => {
    for (let count = 1; count <= 9; count += 1) {
      for (const width of [40, 80, 120, 200]) {
        const status = {
          ...fakeClusterStatus(count),
          faults: count < 2 ? [] : [fakeFault(1, 'isolate n2')],
        };
        const { least } = measureNodes(status, width);
        const rows = draw(status, width, least, ASCII_GLYPHS);
        const drawn = rows.map(plainText).join('\n');
        expect(rows.length).toBeLessThanOrEqual(least);
        expect(Math.max(...rows.map(rowWidth))).toBeLessThanOrEqual(width);
        expect(drawn).toMatch(/^[ -~\n]+$/);
        for (const { id } of status.nodes) expect(drawn).toContain(id);
      }
    }
  });
});
