/**
 * What the console tells about simulated nodes in trouble: on the smallest usual screen, in ASCII,
 * and to a screen reader.
 */

import { describe, expect, it } from 'vitest';
import { plainText } from '../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { ScreenReaderAnnouncer } from '../../src/console/launch/screen-reader-announcer.ts';
import { NO_TRAFFIC } from '../../src/console/state/traffic-generator.ts';
import { SimulatedConsole } from '../support/simulated-console.ts';

function passWithTraffic(cluster: SimulatedConsole, ms: number): Promise<string> {
  return cluster.pass(ms, () => {
    cluster.write();
    cluster.write();
  });
}

/** n2 leads. The fault follows five seconds of traffic, and has lasted for seven. */
async function play(fault: string): Promise<SimulatedConsole> {
  const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 });
  for (const key of ['a', 'b']) await cluster.type(`put own/${key} 1`);
  expect(await passWithTraffic(cluster, 5_000)).toContain('n2 leads term 1');
  await cluster.type(fault);
  await passWithTraffic(cluster, 7_000);
  return cluster;
}

function firstAnnouncement({ driver }: SimulatedConsole): string {
  const sentences: string[] = [];
  const announcer = new ScreenReaderAnnouncer(driver, (text) => sentences.push(text));
  announcer.start();
  announcer.stop();
  return sentences[0] ?? '';
}

async function expectSummary(
  cluster: SimulatedConsole,
  shown: readonly RegExp[],
  spoken: RegExp,
): Promise<void> {
  // The keys that differ between the nodes take the place of the user's equal ones.
  const keys = /stale/.test(cluster.session.text) ? [/k1 +#\d+ +\S #\d+/] : [/own\/a/, /own\/b/];
  const { session } = cluster;
  const totals = { acknowledged: 1_200, refused: 100, unknown: 10 };
  await session.send({ type: 'traffic', report: { ...NO_TRAFFIC, isRunning: true, totals } });
  const screens = [
    session.text,
    renderFrame(session.state, ASCII_GLYPHS).rows.map(plainText).join('\n'),
  ];

  for (const fact of [...shown, /1,200 acknowledged +\S 100 refused +\S 10 unknown/, ...keys]) {
    for (const text of screens) expect(text).toMatch(fact);
  }

  expect(firstAnnouncement(cluster)).toMatch(spoken);
  // A long key in a block of the log loses its prefix.
  for (const view of '135679') {
    expect((await cluster.press(view)).replaceAll(/…\/|│ … /g, '')).not.toMatch(/…|--drop/);
  }

  await cluster.press('1');
}

describe('the console', () => {
  it('summarizes a partition, keeps its sides together, and counts all committed entries that the minority lacks', async () => {
    const cluster = await play('partition n2,n5 / n1,n3,n4');
    await expectSummary(
      cluster,
      [
        /n\d leads term 2 .* 1 fault/,
        /faults .*partition/,
        /won term 2/,
        /KEYS .*n1 n3 n4 .*n2 n5/,
        /fails, writes stop/,
      ],
      /^n\d leads term 2\. n2 and n5 are cut off .* writes stop\.$/,
    );

    const text = await cluster.session.send({ type: 'resize', size: { columns: 200, rows: 60 } });
    expect([...text.matchAll(/^│ (n\d) +term 1/gm)].map(([, id]) => id)).toEqual([
      'n1',
      'n3',
      'n4',
      'n2',
      'n5',
    ]);

    const commits = cluster.driver.status().nodes.map(({ status }) => status?.commitIndex ?? 0);
    expect(text).toContain(`; ${Math.max(...commits) - Math.min(...commits)} behind`);
    expect(await cluster.press('7')).toMatch(
      /as predicted.*observed +n\d leads term 2 after \d+ ms, writes paused for/s,
    );
  });

  it('summarizes a cut link, gives it no round-trip time, and shows the refused pre-votes of a node in one row', async () => {
    const cluster = await play('cut n2 n1');
    await expectSummary(
      cluster,
      [/from n2 .* to n1/, /faults .*cut/, /n1 gets no messages from n2\. Writes survive/],
      /^n2 leads term 1\. n1 gets no messages from n2 \(fault 1: cut n2 n1\)\. Writes survive/,
    );
    expect((await cluster.press('5')).match(/pre-vote|no leader/g)).toHaveLength(1);
    expect(await cluster.press('3', 'j', 'h')).toMatch(
      /n2 → n1 is cut: every message is dropped +the other direction works/,
    );
  });

  it('summarizes a lost quorum, shows no old latency, and counts only the attempts since the last leader', async () => {
    const cluster = await play('kill n3,n4,n5');
    await expectSummary(
      cluster,
      [
        /WRITES STOPPED for \ds.* {2}1 fault/,
        /pre-vote.*down/,
        /2, needs 3/,
        /n3, n4 and n5 are down/,
        /n2 steps down/,
      ],
      /^Writes are stopped: .* n3, n4 and n5 are down\. Next: heal 1$/,
    );

    await passWithTraffic(cluster, 2_000);
    expect(await cluster.press('6')).toMatch(/COMMIT TIME ─/);
    const { events } = cluster.session.state;
    const since = cluster.driver.status().faults[0]?.since ?? 0;
    const attempts = events.items.filter(
      ({ node, raft, time }) => node === 'n2' && raft?.type === 'election' && time > since,
    );

    expect(await cluster.type('why n2')).toContain(`after ${attempts.length - 1} failed rounds`);
  });

  it('reports a long fault without a panel that would hide its effects', async () => {
    const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 });
    expect(
      await cluster.type('link n1 n2 --delay 80ms..120ms --drop 0.25 --duplicate 0.25 --both'),
    ).toContain('EVENTS');
    expect(cluster.session.state.overlay).toBeNull();
  });
});
