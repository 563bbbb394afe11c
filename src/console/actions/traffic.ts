/**
 * The keys for background traffic. Each runs the command `traffic`, so it passes the same gate as a
 * typed one.
 */

import type { KvClient } from '../../client/kv-client.ts';
import { MAX_TRAFFIC_RATE } from '../../commands/console-commands.ts';
import { keyFor } from '../input/keymap.ts';
import { READ_DEADLINE_MS } from '../state/load.ts';
import { startTask } from '../state/messages.ts';
import { type Binding, homeOf } from '../state/pane.ts';
import { notify, refuseChange, type State } from '../state/state.ts';
import { isTrafficKey, KEY_COUNT } from '../state/traffic-generator.ts';
import { addEntry, ask, runLine } from './commands.ts';
import { canChange } from './keys.ts';

const RATES = [2, 10, 20, 50, 100, 200, 500, MAX_TRAFFIC_RATE];

const refuse = (state: State): State | null =>
  state.capabilities.has('virtual-time')
    ? notify(state, 'Virtual time has no background traffic. Type a request: put x 1')
    : refuseChange(state);

const START = 'traffic on';
const STOP = 'traffic off';

/** Whether the traffic runs once the commands of earlier keys have ended. */
function willRun({ transcript, traffic }: State): boolean {
  const pending = transcript.findLast(
    ({ line, result }) => result === null && (line === START || line === STOP),
  );
  return pending === undefined ? traffic.isRunning : pending.line === START;
}

/** A store that cannot be read may hold anything. */
async function mayHoldOtherData(kv: KvClient): Promise<boolean> {
  const page = kv.range(
    { keysOnly: true, limit: 2 * KEY_COUNT },
    { deadlineMs: READ_DEADLINE_MS, consistency: 'stale' },
  );
  return page.then(
    ({ kvs, more }) => more || kvs.some(({ key }) => !isTrafficKey(key)),
    () => true,
  );
}

/**
 * The same key is harmless in other views, so it asks before it writes into a store that is in use.
 * A cluster that this console has created is there to be tried.
 */
function startTraffic(state: State): State {
  // The command itself asks on a cluster that confirms all changes, and refuses during a lesson.
  if (state.capabilities.has('confirmed-changes') || state.lesson !== null) {
    return runLine(state, START, 'key', { isHarmless: true });
  }

  if (state.createdDir !== null && state.createdDir === state.status.dir) {
    return runLine(state, START, 'key');
  }

  return startTask(state, {
    name: 'traffic',
    changes: 'when-done',
    run: ({ driver }) => mayHoldOtherData(driver.kv),
    done: (later, asks) => {
      if (!asks) return runLine(later, START, 'key');
      const consequence = {
        level: 1,
        text: `writes ${later.traffic.rate} times a second below traffic/, beside your data`,
      } as const;

      return ask(addEntry(later, START), {
        id: later.nextId,
        line: START,
        action: null,
        consequence,
        where: 'key',
      });
    },
  });
}

function changeRate(state: State, isFaster: boolean): State {
  const { isRunning, rate } = state.traffic;
  if (!isRunning) {
    return notify(
      state,
      `No traffic is running. Press ${keyFor(state.keymap, 'traffic')} to start it.`,
    );
  }

  const next = isFaster ? RATES.find((each) => each > rate) : RATES.findLast((each) => each < rate);
  if (next === undefined) {
    return notify(state, `${rate} writes/s is the ${isFaster ? 'highest' : 'lowest'} rate.`);
  }

  return runLine({ ...state, traffic: { ...state.traffic, rate: next } }, `traffic ${next}`, 'key');
}

const NOT_IN_VIRTUAL_TIME = { label: 'not available', summary: 'Not available in virtual time.' };

const rateKey = (
  action: string,
  key: string,
  label: string,
  summary: string,
  isFaster: boolean,
): Binding => ({
  action,
  keys: [key],
  label,
  hint: null,
  summary,
  inVirtualTime: NOT_IN_VIRTUAL_TIME,
  run: (state) => refuse(state) ?? changeRate(state, isFaster),
});

export const RATE_KEYS: readonly Binding[] = [
  rateKey('traffic-faster', ')', 'more traffic', 'Raise the rate of the traffic.', true),
  rateKey('traffic-slower', '(', 'less traffic', 'Lower the rate of the traffic.', false),
];

export const TRAFFIC_KEYS: readonly Binding[] = [
  {
    action: 'traffic',
    keys: ['t'],
    label: 'toggle traffic',
    hint: 'traffic',
    summary: 'Start or stop background traffic; asks if an older store holds data.',
    inVirtualTime: NOT_IN_VIRTUAL_TIME,
    isOffered: (state) =>
      canChange(state) &&
      state.view === homeOf(state) &&
      state.status.faults.length === 0 &&
      state.lesson === null,
    run: (state) =>
      willRun(state) ? runLine(state, STOP, 'key') : (refuse(state) ?? startTraffic(state)),
  },
  ...RATE_KEYS,
];
