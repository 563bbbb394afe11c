/** Faults of simulated processes: crashes, power loss, pauses. */
import { defineSimFault, defineSimNodeFault } from './descriptor.ts';
import type { FaultRandomizer, SimFaultTarget } from './fault-randomizer.ts';

export interface SimCrashOptions {
  readonly node: SimFaultTarget;
  readonly downMs: number;
}

export type SimCrashPointFileKind = 'any' | 'log' | 'vote' | 'snapshot';

const CRASH_POINT_FILES: Readonly<Record<SimCrashPointFileKind, RegExp>> = {
  any: /./,
  log: /\/wal\//,
  vote: /\/meta-[ab]$/,
  snapshot: /\/snap(?:\/|$)/,
};

export const randomCrashOptions = (draw: FaultRandomizer): SimCrashOptions => ({
  node: draw.target(),
  downMs: draw.ms(20, 2_000),
});

export const SIM_PROCESS_FAULTS = {
  /**
   * Simulated fault: the node's process ends as by kill -9, and the peers see their connections
   * close.
   */
  crash: defineSimNodeFault<SimCrashOptions>({
    draw: randomCrashOptions,
    inject: (node, { downMs }, { later }) => {
      node.crash();
      later(downMs, () => node.start());
    },
  }),

  /** The node gets SIGTERM. Its supervisor kills it if it still runs after `killMs`. */
  stop: defineSimNodeFault<SimCrashOptions & { readonly killMs: number }>({
    inject: (node, { downMs, killMs }, { cluster, later }) => {
      if (node.state !== 'up') return;
      const { life } = node;
      const restart = (): void => later(downMs, () => node.start());
      node.terminate().then(restart, (error: unknown) => cluster.queue.fail(error));
      later(killMs, () => {
        if (node.life !== life) return;
        node.crash('killed while it stops');
        restart();
      });
    },
  }),

  /** A follower restarts, and needs `entryMs` for each entry of its log that it applies again. */
  'slow-replay': defineSimFault<{ readonly entryMs: number; readonly downMs: number }>({
    inject: ({ downMs, entryMs }, { cluster, later }) => {
      const node = cluster.voters.find((voter) => voter !== cluster.leader() && voter.isRunning);
      if (node === undefined) return;
      node.crash();
      later(downMs, () => node.startWithSlowReplay(entryMs));
    },
  }),

  /**
   * The process ends just before a disk operation, after `steps` more operations on `file` have
   * succeeded.
   */
  'crash-point': defineSimNodeFault<
    SimCrashOptions & {
      readonly file: SimCrashPointFileKind;
      readonly steps: number;
      readonly power: boolean;
    }
  >({
    draw: (draw) => {
      const { random } = draw;
      const node = draw.target();
      const file = (['any', 'log', 'vote', 'snapshot'] as const)[random.integer(0, 4)] ?? 'any';
      const steps = random.integer(0, file === 'vote' ? 5 : 40);
      const power = random.next() < 0.5;
      return {
        node,
        file,
        steps,
        power,
        downMs: random.next() < 0.5 ? draw.ms(0, 60) : draw.ms(60, 1_500),
      };
    },
    inject: (node, { file, steps, power, downMs }, { later }) => {
      node.disk.armCrash(CRASH_POINT_FILES[file], steps);
      node.whenCrashPoint(power, () => later(downMs, () => node.start()));
    },
  }),

  /**
   * Simulated fault: machines lose power. Peers see no connection close, and any part of the
   * unsynced data is lost.
   */
  'power-loss': defineSimFault<{
    readonly nodes: readonly SimFaultTarget[];
    readonly downMs: number;
  }>({
    draw: (draw) => ({ nodes: draw.someNodes(), downMs: draw.ms(50, 2_000) }),
    inject: ({ nodes: ids, downMs }, { find, later }) => {
      const nodes = ids.flatMap((id) => find(id) ?? []);
      for (const node of nodes) node.losePower();
      later(downMs, () => {
        for (const node of nodes) node.start();
      });
    },
  }),

  pause: defineSimNodeFault<{ readonly node: SimFaultTarget; readonly forMs: number }>({
    draw: (draw) => ({ node: draw.target(), forMs: draw.ms(20, 2_500) }),
    inject: (node, { forMs }, { later }) => {
      node.pause();
      later(forMs, () => node.resume());
    },
  }),
};
