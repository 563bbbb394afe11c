/** Mistakes in what a node accepts from peers and clients. */
import type { Bug } from '../bug.ts';

export const EDGE_BUGS: readonly Bug[] = [
  {
    name: 'unknown-leader-refused',
    title: 'A node that missed a change refuses a leader that joined meanwhile',
    source: 'release 0.2.0; dissertation §4.1',
    edits: [{ file: 'store/raft/members/admission.ts', find: ' && !mayHaveJoined)', replace: ')' }],
    caught: {
      by: 'simulation',
      breaks: /nodes become equal|makes progress/,
      changeMembers: true,
      options: {
        faults: 0,
        memberChanges: 1,
        aimsFaults: false,
        lostDisks: 'none',
        lastCrash: false,
        ailment: null,
      },
      suits: (_, schedule) => schedule.some(({ kind }) => kind === 'isolate'),
    },
  },
  {
    name: 'quota-stops-deletes',
    title: 'A full quota also refuses the writes that would make room',
    source: 'our own rule',
    edits: [
      {
        file: 'store/replica/client-calls.ts',
        find: 'growsStore && this.#options.refusesGrowth',
        replace: 'this.#options.refusesGrowth',
      },
    ],
    caught: { by: 'simulation', breaks: /^a full quota/, bursts: true },
  },
  {
    name: 'entry-larger-than-a-frame',
    title: 'A value of zeros is accepted, though its JSON fits into no frame between nodes',
    source: 'release 0.2.0',
    edits: [
      {
        file: 'protocol/raft/raft-frames.ts',
        find: 'return fits\n',
        replace: 'return fits || roomBytes > 0\n',
      },
    ],
    caught: {
      by: 'simulation',
      breaks: /fits into a frame/,
      options: { faults: 2 },
      suits: ({ drawsEdges }) => drawsEdges,
    },
  },
];
