/** Bugs that show under pressure: on narrow links, and when writes are retried. */
import type { Bug } from '../bug.ts';

export const PRESSURE_BUGS: readonly Bug[] = [
  {
    name: 'arriving-bytes-ignored',
    title: "A follower campaigns while its leader's large entry is arriving",
    source: 'release 0.5.0',
    edits: [
      {
        file: 'store/raft/roles/follower.ts',
        find: 'if (peer === this.#state.leaderHint) this.#onLeaderHeard(peer);',
        replace: '',
      },
    ],
    caught: { by: 'simulation', breaks: /^a leader whose bytes are arriving/, distant: true },
  },
  {
    name: 'backlog-without-limit',
    title: 'The leader appends more than its links can carry before the deadline',
    source: 'release 0.5.0',
    edits: [
      {
        file: 'store/replica/write-admission.ts',
        find: 'this.#backlogUnits + (this.#msPerUnit === 0 ? 0 : entryUnits) <\n      IDLE_UNITS + this.#received.perSecond',
        replace: 'true',
      },
    ],
    caught: { by: 'simulation', breaks: /^a leader refuses what it cannot commit/, distant: true },
  },
  {
    name: 'ended-clients-keep-their-replies',
    title: 'The last replies of ended clients fill the room for retries for good',
    source: 'release 0.8.0',
    edits: [
      {
        file: 'store/replica/reply-room.ts',
        find: 'if (claim.units <= 0) return [];',
        replace: 'return [];',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^ended clients leave room/,
      isOrdinary: true,
      suits: ({ aged }) => aged === true,
    },
  },
  {
    name: 'trim-forgets-deletions',
    title:
      'A node that is short of memory drops revisions without noting their deletions, so quiet watches miss them',
    source: 'docs/decisions/0021-quiet-watches.md',
    edits: [
      {
        file: 'store/kv/history.ts',
        find: 'while (this.#units > units || this.#bytes > this.#maxBytes) this.#raiseFloor();',
        replace:
          'while (this.#units > units || this.#bytes > this.#maxBytes) this.#raiseFloor(this.#units <= units);',
      },
      {
        file: 'store/kv/history.ts',
        find: '  #raiseFloor(): void {',
        replace: '  #raiseFloor(isTrim = false): void {',
      },
      {
        file: 'store/kv/history.ts',
        find: 'this.#noteDeletedRanges(at, this.#count(at, -1));',
        replace:
          'const count = this.#count(at, -1);\n if (!isTrim) this.#noteDeletedRanges(at, count);',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /^a watch can learn of the deletions/,
      isOrdinary: true,
      suits: ({ littleMemory }) => littleMemory !== undefined,
    },
  },
  {
    name: 'retry-appended-again',
    title: 'The leader forgets an entry when its call times out, and appends the retry too',
    source: 'release 0.5.0',
    edits: [
      {
        file: 'store/replica/pending-replies.ts',
        find: 'if (waiting === undefined) return false;',
        replace: 'if (waiting === undefined || waiting.calls.length === 0) return false;',
      },
    ],
    caught: { by: 'simulation', breaks: /^a leader appends a write once/ },
  },
];
