/** The keys of the Messages view, and what the keys of time travel do in virtual time. */
import type { ConsoleAction } from '../input/console-action.ts';
import type { KeyBinding } from '../input/key-binding.ts';

const virtual = (action: ConsoleAction, key: string, hint: string | null, summary: string): KeyBinding => ({
  action,
  keys: [key],
  hint,
  summary,
  views: ['messages'],
  needs: 'virtual-time',
  yields: true,
});

export const TRACE_BINDINGS: readonly KeyBinding[] = [
  virtual('time-out', 't', 'timeout', 'Let the election timeout of the chosen node pass now.'),
  virtual('drop', 'x', 'drop', 'Drop the message in flight under the cursor.'),
  virtual('deliver', 'D', 'deliver', 'Deliver the message in flight under the cursor now.'),
  virtual('hold', 'o', 'hold', 'Hold the message in flight under the cursor until it is delivered or dropped.'),
  virtual('duplicate', 'c', 'copy', 'Duplicate the message in flight under the cursor.'),
  virtual('until', 'U', 'until', 'Run until a condition holds: opens the command line.'),
  virtual('slower', 's', null, 'Run more slowly.'),
  virtual('faster', 'S', null, 'Run faster.'),
  {
    action: 'heartbeats',
    keys: ['b'],
    hint: 'heartbeats',
    summary: 'Unfold or fold the heartbeats.',
    views: ['messages'],
    yields: true,
  },
];

const IN_VIRTUAL_TIME: Partial<Record<ConsoleAction, string>> = {
  traffic: 'Not available in virtual time.',
  'traffic-faster': 'Not available in virtual time.',
  'traffic-slower': 'Not available in virtual time.',
  freeze: 'Run or pause virtual time.',
  'event-back': 'Step back.',
  'event-on': 'Step to the next message or timer.',
  'election-back': 'Step back, skipping heartbeats.',
  'election-on': 'Step on, skipping heartbeats.',
  'time-back': 'Go back by one second of virtual time.',
  'time-on': 'Go forward by one second of virtual time.',
  'save-recording': 'Save what was done as a scenario file in this folder.',
};

export function inVirtualTime(keymap: readonly KeyBinding[]): readonly KeyBinding[] {
  return keymap.map((binding) => {
    const summary = IN_VIRTUAL_TIME[binding.action];
    return summary === undefined ? binding : { ...binding, summary, hint: null };
  });
}
