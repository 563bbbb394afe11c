import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { buildFaultMenu } from '../../../src/console/input/fault-menu.ts';
import type { ClusterDriverCapability } from '../../../src/ops/cluster/driver.ts';
import { consoleState, press } from '../../support/console-state.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

const configuration = { voters: ['n1', 'n2', 'n4'].map(asNodeId), outgoing: [], learners: [asNodeId('n3')] };
const local = consoleState(undefined, withNode(fakeClusterStatus(4), 'n1', {}, { configuration }));

function menuAfter(keys: readonly string[], others: Iterable<ClusterDriverCapability> = local.capabilities) {
  return buildFaultMenu(press({ ...local, capabilities: new Set([...others, 'member-changes']) }, keys).state);
}

const memberLines = (menu: ReturnType<typeof menuAfter>) =>
  menu.filter(({ line }) => line.startsWith('member')).map(({ key, line }) => `${key} ${line}`);

describe('the keys for members', () => {
  it('list, add, remove and move a voter', () => {
    expect(memberLines(menuAfter(['j']))).toEqual(['= member ls', '+ member add', '- member remove n2', '> member update n2']);
  });

  it('promote a learner, and differ from all other keys of the menu', () => {
    const menu = menuAfter(['j', 'j']);
    expect(memberLines(menu)).toContain('^ member promote n3');
    expect(new Set(menu.map(({ key }) => key)).size).toBe(menu.length);
  });

  it('leave the address to be typed for a node on another machine', () => {
    expect(memberLines(menuAfter(['j'], []))).toContain('> member update n2=');
  });
});
