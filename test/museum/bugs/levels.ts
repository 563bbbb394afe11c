import type { Bug } from '../bug.ts';

/** Faults of the rule by which a cluster begins to use a new format. */
export const LEVEL_BUGS: readonly Bug[] = [
  {
    name: 'entry-used-too-early',
    title: 'A leader appends a put-all while a member of the last release would skip it',
    source: 'decision 29: a new entry needs the applied level',
    edits: [
      {
        file: 'store/replica/level-keeper.ts',
        find: 'if (level <= this.#parts.machine().level) return null;',
        replace: 'if (level <= this.#newest) return null;',
      },
    ],
    caught: { by: 'simulation', breaks: /only from its level on/, upgrades: true },
  },
  {
    name: 'level-raised-without-absent-member',
    title: 'The leader raises the level although a member is down, and may run the last release',
    source: 'decision 29: every member must be connected',
    edits: [
      {
        file: 'store/replica/level-keeper.ts',
        find: '(this.#levelOf(id) ?? 0) < this.#newest',
        replace: '(this.#levelOf(id) ?? this.#newest) < this.#newest',
      },
    ],
    caught: { by: 'simulation', breaks: /only once every member understands it/, upgrades: true },
  },
  {
    name: 'old-release-admitted-again',
    title: 'A node that has gone back to the last release is admitted after the level has risen',
    source: 'decision 29: a marked node refuses older peers',
    edits: [
      {
        file: 'store/net/peers/protocol.ts',
        find: 'if (level >= demandedLevel) return null;',
        replace: 'if (level >= FIRST_LEVEL) return null;',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /never meets data of a newer format/,
      upgrades: true,
      changeMembers: true,
    },
  },
  {
    name: 'entry-stored-before-mark',
    title: "A follower stores the level's entry without the mark, so the last release opens it",
    source: 'decision 29: the mark comes first',
    edits: [
      {
        file: 'store/storage/wal/write-ahead-log.ts',
        find: 'marker.raise(level, done);',
        replace: 'done(null);',
      },
    ],
    caught: { by: 'simulation', breaks: /never meets data of a newer format/, upgrades: true },
  },
];
