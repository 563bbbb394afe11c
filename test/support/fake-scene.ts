/**
 * Statuses for tests of keys and reducers, with every state of a node, a log and a link at once.
 * Golden screens do not use them.
 */
import { asMillis, asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { FakeDriver } from './fake-driver.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeFault,
  fakeLog,
  fakePeer,
  fakeRows,
  withNode,
} from './fake-picture.ts';

export const SCENE_TERMS: readonly number[] = [
  ...Array<number>(1266).fill(5),
  ...Array<number>(12).fill(7),
  ...Array<number>(8).fill(8),
];

export function sceneStatus(): ClusterStatus {
  let status = fakeClusterStatus(5, SCENE_TERMS, 1284);
  const peers = [
    fakePeer('n2', 1286),
    fakePeer('n3', 1284),
    fakePeer('n4', 1266, { state: 'probe' }),
    fakePeer('n5', 1281),
  ];

  status = withNode(status, 'n1', {}, { peers });
  status = withNode(status, 'n3', {}, fakeLog(SCENE_TERMS.slice(0, 1285), 1280));
  status = withNode(
    status,
    'n4',
    { state: 'down' },
    { ...fakeLog([...SCENE_TERMS.slice(0, 1266), 6, 6], 1266) },
  );

  status = withNode(
    status,
    'n5',
    {},
    {
      ...fakeLog(SCENE_TERMS.slice(0, 1281), 1280),
      role: 'pre-candidate',
      leader: null,
      votes: { granted: [asNodeId('n5')], refused: [asNodeId('n2'), asNodeId('n3')] },
      election: { elapsedMs: asMillis(350), timeoutMs: asMillis(700) },
    },
  );

  const faults = [
    fakeFault(1, 'kill n4', { since: FAKE_NOW - 14_000 }),
    fakeFault(2, 'link n3 n2 --delay 80ms..120ms --both', {
      since: FAKE_NOW - 91_000,
      owner: 'cli',
    }),
    fakeFault(3, 'isolate n5', { since: FAKE_NOW - 3_000, until: FAKE_NOW + 57_000 }),
  ];

  return { ...status, faults };
}

/** Keys and values that would do harm, were they printed as they are. */
export const HOSTILE: readonly string[] = [
  'evil\x1b[31m red \x1b]0;title\x07',
  '\x1b]52;c;AAAA\x07 clipboard',
  '\x9b2J\x9d0;c1\x9c',
  'line\nfeed\r\ttab\b\b\x7f\0',
  'right\u202eto left\u2066 \u200b\ufeff',
  'lone \ud800 surrogate',
  'wide 漢字 한국어 and 👩‍👩‍👧 é',
];

/** The scene with a store and log rows. */
export function sceneDriver(): FakeDriver {
  const driver = new FakeDriver(sceneStatus());
  driver.rows = fakeRows(SCENE_TERMS);
  for (let i = 0; i < 250; i += 1) {
    const value =
      i % 3 === 0
        ? `plain value ${i}`
        : JSON.stringify({
            name: `Ann ${i}`,
            age: i % 90,
            tags: ['a', 'b'],
            home: { city: 'Oslo' },
          });
    driver.kv.set(`user:${String(i).padStart(5, '0')}`, value);
  }

  return driver;
}
