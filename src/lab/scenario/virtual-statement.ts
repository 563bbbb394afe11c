/** The statements about single steps and messages. They need virtual time. */
import { UsageError } from '../../base/usage-error.ts';
import {
  FLIGHT_VERBS,
  type FlightVerb,
  type InFlightMessage,
} from '../../cluster/trace/debugger.ts';
import { parseIntegerInRange } from '../../commands/flag.ts';
import { MESSAGE_KINDS } from '../../protocol/status/trace.ts';

interface FlightStatement {
  readonly type: 'flight';
  readonly verb: FlightVerb;
  readonly kind: string;
  /** Counts the messages of this kind and link from 1, the oldest first. */
  readonly place: number;
  readonly from: string;
  readonly to: string;
}

export type LargeStep =
  | { readonly type: 'nominate'; readonly node: string }
  | {
      readonly type: 'propose';
      readonly key: string;
      readonly value: string;
      readonly node: string;
    }
  | { readonly type: 'replicate'; readonly node: string };

export type VirtualStatement =
  | LargeStep
  | { readonly type: 'step'; readonly count: number }
  | { readonly type: 'timeout'; readonly node: string }
  | { readonly type: 'hash' }
  | FlightStatement;

const MAX_STEPS = 10_000_000;

const FLIGHT_HELP: Readonly<Record<FlightVerb, readonly [example: string, summary: string]>> = {
  deliver: ['vote from n2 to n3', 'deliver the oldest such message in flight now'],
  drop: ['append 2 from n1 to n3', 'lose a message in flight; with a number, not the oldest'],
  duplicate: ['vote-reply from n3 to n2', 'send a copy of a message in flight'],
  hold: ['heartbeat from n1 to n2', 'keep a message in flight until `deliver` or `drop`'],
};

export const VIRTUAL_VERBS = [
  {
    name: 'step',
    usage: ['step', 'step 20'],
    summary:
      'virtual time only: run until a node sends or handles a message, changes its role or answers a client; at most 1 s',
    parse: (rest: string): VirtualStatement => ({
      type: 'step',
      count: parseIntegerInRange(rest || '1', 'the number of steps', 1, MAX_STEPS),
    }),
  },
  {
    name: 'timeout',
    usage: ['timeout n2'],
    summary: 'virtual time only: the clock of this node skips to the end of its election timeout',
    parse: (node: string): VirtualStatement | undefined =>
      node === '' ? undefined : { type: 'timeout', node },
  },
  {
    name: 'nominate',
    usage: ['nominate n2'],
    summary:
      'virtual time only: this node times out and tries to win an election; all other messages wait',
    parse: (node: string): VirtualStatement | undefined =>
      node === '' ? undefined : { type: 'nominate', node },
  },
  {
    name: 'propose',
    usage: ['propose x=1 to n1'],
    summary:
      'virtual time only: a client sends this write, and the leader appends it to its own log; all messages wait',
    parse: (rest: string): VirtualStatement | undefined => {
      const [, key = '', value = '', node] =
        /^(\w[\w:/.-]*)=(\w[\w:/.-]*) to (\S+)$/.exec(rest) ?? [];
      return node === undefined ? undefined : { type: 'propose', key, value, node };
    },
  },
  {
    name: 'replicate',
    usage: ['replicate to n2'],
    summary:
      'virtual time only: the leader brings the log of this node up to date; all other messages wait',
    parse: (rest: string): VirtualStatement | undefined =>
      rest.startsWith('to ') ? { type: 'replicate', node: rest.slice(3) } : undefined,
  },
  ...FLIGHT_VERBS.map((verb) => ({
    name: verb,
    usage: [`${verb} ${FLIGHT_HELP[verb][0]}`],
    summary: `virtual time only: ${FLIGHT_HELP[verb][1]}`,
    parse: (rest: string) => parseFlight(verb, rest),
  })),
  {
    name: 'hash',
    usage: ['hash'],
    summary:
      'virtual time only: print a hash of the whole run and of the state of all nodes, which only the same release compares',
    parse: (rest: string): VirtualStatement | undefined =>
      rest === '' ? { type: 'hash' } : undefined,
  },
];

function parseFlight(verb: FlightVerb, rest: string): FlightStatement | undefined {
  const [, kind, place = '1', from = '', to = ''] =
    /^(\S+)(?: (\d+))? from (\S+) to (\S+)$/.exec(rest) ?? [];
  if (kind === undefined) return undefined;
  if (!MESSAGE_KINDS.some((each) => each === kind)) {
    throw new UsageError(`there is no message "${kind}"`, {
      next: `write one of ${MESSAGE_KINDS.join(', ')}`,
    });
  }

  return {
    type: 'flight',
    verb,
    kind,
    place: parseIntegerInRange(place, 'the number of the message', 1, MAX_STEPS),
    from,
    to,
  };
}

export function flightsLike(
  flights: readonly InFlightMessage[],
  like: Pick<FlightStatement, 'kind' | 'from' | 'to'>,
): readonly InFlightMessage[] {
  return flights.filter(
    ({ message: { kind, from, to } }) => kind === like.kind && from === like.from && to === like.to,
  );
}

export function formatFlightStatement(
  verb: FlightVerb,
  flight: InFlightMessage,
  flights: readonly InFlightMessage[],
): string {
  const { kind, from, to } = flight.message;
  const index = flightsLike(flights, flight.message).indexOf(flight) + 1;
  return `${verb} ${kind}${index > 1 ? ` ${index}` : ''} from ${from} to ${to}`;
}
