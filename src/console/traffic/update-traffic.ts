/** The keys for background traffic. Each runs the command `traffic`, so it passes the same gate as a typed one. */
import { MAX_TRAFFIC_RATE } from '../../ops/commands/console-commands.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { showFlashMessage } from '../update/flash.ts';
import { runConsoleCommandLine } from '../update/update-commands.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';

const RATES = [2, 10, 20, 50, 100, 200, 500, MAX_TRAFFIC_RATE];

export function handleTrafficAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  if (action !== 'traffic' && action !== 'traffic-faster' && action !== 'traffic-slower') return null;
  const { isRunning, rate } = state.traffic;
  const say = (text: string, severity: 'info' | 'warn' = 'info') => ({
    state: showFlashMessage(state, text, severity),
    effects: [],
  });
  if (state.capabilities.has('virtual-time')) return say('Traffic needs real time. Here, write keys with put.');
  if (action === 'traffic' && isRunning) return runConsoleCommandLine(state, 'traffic off', 'key');
  const reason = consoleReadOnlyReason(state);
  if (reason !== null) return say(reason, 'warn');
  if (action === 'traffic') return runConsoleCommandLine(state, 'traffic on', 'key');
  if (!isRunning) return say(`No traffic is running. Press ${keyboardKeyLabelForAction(state.keymap, 'traffic')} to start it.`);
  const next = action === 'traffic-faster' ? RATES.find((each) => each > rate) : RATES.findLast((each) => each < rate);
  if (next === undefined) return say(`${rate} writes/s is the ${action === 'traffic-faster' ? 'highest' : 'lowest'} rate.`);
  return runConsoleCommandLine({ ...state, traffic: { ...state.traffic, rate: next } }, `traffic ${next}`, 'key');
}
