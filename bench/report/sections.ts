/** The sections of the report, the most important first: what each runs, and about how long that takes on two cores. */

export interface Settings {
  readonly rounds: number;
  readonly seconds: number;
  readonly keys: number;
}

export interface Run {
  /** The name of a benchmark, and its arguments. */
  readonly command: string;
  /** For benchmarks without rounds of their own. */
  readonly times?: number;
  readonly seconds: number;
}

export function sectionsFor({ rounds, seconds, keys }: Settings): Readonly<Record<string, readonly Run[]>> {
  const timing = `--rounds ${rounds} --seconds ${seconds}`;
  const trials = `--trials ${rounds}`;
  /** Of one load on one store, with its warm-up. */
  const load = rounds * (seconds + 0.3) + 1;
  const millions = keys / 1e6;
  // Comparisons with etcd take more and shorter rounds.
  const pairs = { rounds: 4 * rounds, seconds: Number((seconds / 7.5).toPrecision(2)) };
  const paired = pairs.rounds * (pairs.seconds + 0.15) + 1;
  const etcd = (only: string): string => `etcd --nodes 3 --rounds ${pairs.rounds} --seconds ${pairs.seconds} --only ${only}`;
  return {
    throughput: [{ command: etcd('put:1,put:64,put:256,put:256/16,get:1,get:64,get:256/16'), seconds: 18 + 14 * paired }],
    'etcd-api': [{ command: `${etcd('put:64,put-2k:64,get:64')} --etcd-api`, seconds: 18 + 6 * paired }],
    fleet: [{ command: `fleet --seconds ${Math.ceil((rounds * seconds) / 3)}`, seconds: 100 + 6 * rounds * seconds }],
    commands: [{ command: `commands --rounds ${6 * rounds}`, seconds: 3 + 3 * rounds }],
    overload: [{ command: `overload --only window,overload --seconds ${seconds}`, times: rounds, seconds: 9 + 4 * seconds }],
    'narrow-links': [{ command: 'narrow-links', seconds: 210 }],
    limit: [{ command: etcd('limit'), seconds: 18 + 5 * paired }],
    loads: [{ command: etcd('put-2k:1,put-2k:64,txn:1,txn:64,keep-alive:1,keep-alive:64,renew'), seconds: 26 + 14 * paired }],
    watches: [{ command: etcd('fan-out,idle-watches'), seconds: 18 + 5 * paired + 2 * pairs.rounds }],
    outages: [
      { command: `etcd-outages --only launch,kill,pause ${trials}`, seconds: 10 + 15 * rounds },
      { command: `figures cut --nodes 3 ${trials}`, seconds: 2 + 2 * rounds },
      { command: `figures idle --nodes 5 --seconds ${rounds * seconds}`, seconds: 6 + rounds * seconds },
    ],
    counts: [{ command: 'counts --operations 2000', seconds: 8 }],
    reads: [{ command: `reads ${timing}`, seconds: 16 + 6 * load }],
    console: [{ command: `console ${trials} --seconds ${rounds * seconds}`, seconds: 35 + rounds * (1 + 3 * seconds) }],
    search: [{ command: `search ${trials} --keys ${Math.ceil(keys / 10)},${keys}`, seconds: 5 + millions * (60 + 20 * rounds) }],
    components: [
      { command: 'wire --calls 5000', times: rounds, seconds: 10 },
      { command: 'apply', seconds: 10 },
      {
        command: `start --keys ${keys} --after ${Math.ceil(keys / 5)} --rounds ${rounds}`,
        seconds: millions * (30 + 4 * rounds),
      },
      { command: `snapshot ${Math.ceil(keys * 0.3)}`, times: rounds, seconds: 1 + 6 * millions },
    ],
    million: [
      {
        command: `million --keys ${keys} --steps import,snapshot,catchup --in-flight 256 --snapshot-share 0.7`,
        seconds: 50 + 300 * millions,
      },
    ],
    restart: [{ command: `etcd-outages --only restart --keys ${keys} ${trials}`, seconds: 10 + millions * (150 + 25 * rounds) }],
  };
}
