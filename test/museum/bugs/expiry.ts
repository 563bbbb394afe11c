import type { Bug } from '../bug.ts';

/** Faults of the clock by which keys expire. */
export const EXPIRY_BUGS: readonly Bug[] = [
  {
    name: 'deadline-before-its-level',
    title: 'A put takes an id for a deadline, where a member of the last release finds no lease',
    source: 'decision 30: an id is a deadline only from level 7 on',
    edits: [
      {
        file: 'store/kv/state.ts',
        find: 'if (this.marks.level === FIRST_LEVEL || !isDeadlineId(id)) return false;',
        replace: 'if (!isDeadlineId(id)) return false;',
      },
    ],
    caught: { by: 'simulation', breaks: /what the log says|matches the writes/, upgrades: true },
  },
  {
    name: 'ttl-from-the-logged-clock',
    title: 'A time to live counts from the last reading in the log, which may be old',
    source: 'decision 30: each write carries a reading',
    edits: [
      {
        file: 'store/node/replica-service.ts',
        find: 'return { ...(command as CommandWithTtl), reading };',
        replace: 'return command;',
      },
    ],
    caught: { by: 'simulation', breaks: /never expires early/, upgrades: true },
  },
  {
    name: 'clock-read-too-early',
    title: 'A new leader reads the clock before it has applied the readings of earlier ones',
    source: 'decision 30: only an established leader reads the clock',
    edits: [
      {
        file: 'store/replica/expiry-clock.ts',
        find: 'return this.#options.isEstablished() ? this.now : null;',
        replace: 'return this.now;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /not behind those of earlier ones|never expires early/,
      // After a power loss, a leader has the whole log to apply, and its slow disk delays that.
      options: { faultKinds: ['power-loss'], faults: 8, storm: null, syncMs: [10, 40] },
      suits: ({ bulk, upgrades }) => bulk === true && upgrades !== true,
    },
  },
];
