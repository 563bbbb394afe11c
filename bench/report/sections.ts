/**
 * The sections of the report, the most important first: what each runs, and about how long that
 * takes on two cores.
 */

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

/** For one load on one store. */
const WARM_UP_SECONDS = { oneClient: 40, manyClients: 10 };

export function sectionsFor({
  rounds,
  seconds,
  keys,
}: Settings): Readonly<Record<string, readonly Run[]>> {
  const trials = `--trials ${rounds}`;
  const millions = keys / 1e6;

  // Comparisons with etcd take more and shorter rounds.
  const pairs = { rounds: 4 * rounds, seconds: Number((seconds / 7.5).toPrecision(2)) };
  const paired = pairs.rounds * (pairs.seconds + 0.15) + WARM_UP_SECONDS.manyClients;
  const pairedAlone = paired - WARM_UP_SECONDS.manyClients + WARM_UP_SECONDS.oneClient;
  const etcd = (only: string): string =>
    `etcd --nodes 3 --rounds ${pairs.rounds} --seconds ${pairs.seconds} --only ${only}`;
  const goals = (only: string): string => `goals --only ${only} --rounds ${rounds}`;
  const records = `--records ${Math.ceil(keys / 5)}`;
  return {
    throughput: [
      {
        command: etcd('put:1,put:64,put:256,put:256/16,get:1,get:64,get:256/16'),
        seconds: 18 + 4 * pairedAlone + 10 * paired,
      },
    ],
    cold: [
      { command: `etcd --nodes 3 --rounds ${rounds + 1} --only cold`, seconds: 20 * (rounds + 1) },
    ],
    bursts: [{ command: `bursts --rounds ${rounds}`, seconds: 40 + 60 * rounds }],
    'etcd-api': [
      {
        command: `${etcd('put-2k:64,put:64,get:64')} --etcd-api --large-puts ${Math.ceil(keys / 20)}`,
        seconds: 18 + 4 * paired + 5 * (60 + 90 * millions),
      },
    ],
    spread: [{ command: `${etcd('put:64,txn:64')} --etcd-api --spread`, seconds: 18 + 4 * paired }],
    nats: [
      {
        command: `nats --rounds ${pairs.rounds} --seconds ${pairs.seconds}`,
        seconds: 18 + 2 * pairedAlone + 4 * paired,
      },
    ],
    leases: [
      { command: etcd('keep-alive:1,keep-alive:64'), seconds: 18 + 3 * pairedAlone + 3 * paired },
    ],
    import: [{ command: `${goals('import')} ${records}`, seconds: rounds * (6 + 34 * millions) }],
    'bulk-import': [
      { command: `${goals('transactions')} ${records}`, seconds: rounds * (6 + 13 * millions) },
    ],
    memory: [{ command: goals('memory'), seconds: rounds * 16 }],
    settled: [{ command: goals('settled'), seconds: rounds * 80 }],
    fleet: [
      {
        command: `fleet --levels 1000,10000 --seconds ${Math.ceil((rounds * seconds) / 3)}`,
        seconds: 95 + 4 * rounds * seconds,
      },
    ],
    outages: [
      { command: `etcd-outages --only launch,kill,pause ${trials}`, seconds: 10 + 15 * rounds },
      { command: `figures cut --nodes 3 ${trials}`, seconds: 2 + 2 * rounds },
    ],
    idle: [
      {
        command: `figures idle --nodes 5 ${trials} --seconds ${2 * seconds}`,
        seconds: 70 + 2 * rounds * seconds,
      },
    ],
    overload: [{ command: 'overload', times: rounds, seconds: 95 }],
    'narrow-links': [{ command: 'narrow-links', seconds: 210 }],
    'catch-up': [{ command: `catch-up ${trials}`, seconds: 45 * rounds }],
    restart: [
      {
        command: `etcd-outages --only restart --keys ${keys} ${trials}`,
        seconds: 70 + millions * (150 + 50 * rounds),
      },
    ],
    sweep: [
      {
        command: `sweep --keys ${keys / 1_000},${keys / 10} --values documents`,
        seconds: 100 + 400 * millions,
      },
    ],
    commands: [
      { command: `commands --rounds ${6 * rounds}`, seconds: 3 + 3 * rounds },
      { command: `first-screen --rounds ${2 * rounds}`, seconds: 15 + 16 * rounds },
    ],
  };
}
