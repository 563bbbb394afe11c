/** A time that is not from today has its date, also outside the views. */

import { describe, expect, it } from 'vitest';
import { COMMAND_REGISTRY } from '../../src/commands/registry.ts';
import { formatEventLine } from '../../src/console/launch/event-stream.ts';
import { clientAt, markAsPast } from '../../src/console/state/key-moment.ts';
import type { Moment } from '../../src/console/state/recording-navigator.ts';
import { formatCrashReport } from '../../src/console/terminal/crash-card.ts';
import { consoleState } from '../support/console-state.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { fakeClusterStatus, fakeEvent } from '../support/fake-picture.ts';

describe.each([
  ['2026-03-02T23:59:00', '23:58:00', 'a note'],
  ['2026-03-03T00:01:00', 'Mar 02 23:58:00', 'a note (2026-03-02)'],
])('a past time, seen at %s,', (now, local, text) => {
  const time = Date.parse('2026-03-02T23:58:00');
  const wall = Date.parse(now);
  const moment = { status: fakeClusterStatus(3), wall: time } as Moment;

  it('keeps the columns of the plain event stream, and does not depend on the day in JSON', () => {
    const event = fakeEvent(1, 'a note', { time: Date.parse('2026-03-02T23:58:00Z') });
    const line = formatEventLine(event, true, Date.parse(`${now}Z`));
    expect([line.slice(0, 12), line.slice(26)]).toEqual(['23:58:00.000', text]);
    expect(formatEventLine(event, false, Date.parse(`${now}Z`))).toBe(
      formatEventLine(event, false, event.time),
    );
  });

  it(`is ${local} in the note on a read`, () => {
    const get = COMMAND_REGISTRY.find(({ name }) => name === 'get') ?? null;
    expect(markAsPast({ lines: [], json: {}, exit: 0 }, get, moment, wall).trailer).toContain(
      `at ${local}, revision`,
    );
  });

  it(`is ${local} in the error of a read in a recording`, async () => {
    const kv = clientAt({ replay: true, wall }, moment, new FakeDriver(moment.status).kv);
    await expect(kv.get('k')).rejects.toThrow(`At ${local} `);
  });

  it(`is ${local} in a crash report`, () => {
    const state = consoleState();
    const events = { ...state.events, items: [fakeEvent(1, 'a note', { time })] };
    expect(formatCrashReport('a bug', { ...state, events, wall })).toContain(`    ${local}.000 `);
  });
});
