import { describe, expect, it } from 'vitest';
import {
  describeResolution,
  resolveSettings,
  type SettingsRecord,
} from '../../src/cluster/settings.ts';
import type { ClusterSettings } from '../../src/protocol/status/status.ts';

const slow = { electionMs: 750 };
const slower = { electionMs: 1_000 };
const nodes = (...all: readonly ClusterSettings[]) =>
  new Map(all.map((each, at) => [`n${at + 1}`, each]));
const steady = (settings: ClusterSettings): SettingsRecord => ({
  written: settings,
  running: settings,
});

describe('the settings of access.json after an update', () => {
  it.each<
    readonly [
      string,
      ClusterSettings,
      SettingsRecord | null,
      ClusterSettings,
      readonly ClusterSettings[],
      ClusterSettings,
    ]
  >([
    ['take a change on all machines', slow, steady(slow), slow, [slower, slower], slower],
    ['take a removal on all machines', slow, steady(slow), slow, [{}, {}], {}],
    ['ignore a change on some machines', slow, steady(slow), slow, [slower, slow], slow],
    ['keep an edit', slower, steady(slow), slow, [slow, slow], slower],
    ['keep a removal', {}, steady(slow), slow, [slow, slow], {}],
    [
      'keep an edit that has not reached the machines yet',
      slower,
      { written: slower, running: slow },
      slower,
      [slow],
      slower,
    ],
    [
      'keep an edit that takes back the last one',
      slow,
      { written: slower, running: slow },
      slower,
      [slower],
      slow,
    ],
    ["take what was added to all nodes' folders", {}, steady({}), slow, [{}, {}], slow],
    [
      'take a change on all machines in a folder of release 0.3.0',
      slow,
      null,
      slow,
      [slower, slower],
      slower,
    ],
    ['keep an addition in a folder of release 0.3.0', slow, null, {}, [{}, {}], slow],
  ])('%s', (_, home, record, folder, running, expected) => {
    expect(
      resolveSettings({ home, record, folders: [folder], running: nodes(...running) }).settings,
    ).toEqual(expected);
  });

  it("treat a written default like none, and ports of etcd's API as each node's own", () => {
    const running = nodes(
      { electionMs: 500, etcdApi: { port: 2_380 } },
      { etcdApi: { port: 2_379 } },
    );
    const resolved = resolveSettings({ home: {}, record: steady({}), folders: [], running });
    expect(resolved.settings).toEqual({ etcdApi: { port: 2_379 } });
    expect(describeResolution(resolved, running, {})).toEqual([
      'access.json now has etcdApi, as all nodes do.',
    ]);
  });

  it('name the nodes that differ', () => {
    const running = nodes({ etcdApi: { port: 2_379 } }, {});
    const resolved = resolveSettings({ home: {}, record: steady({}), folders: [], running });
    expect(describeResolution(resolved, running, { cluster: './prod' })).toEqual([
      'access.json has no etcdApi, but n1 runs with etcdApi.',
      expect.stringContaining('raftkv-tui doctor --cluster ./prod'),
    ]);
  });
});
