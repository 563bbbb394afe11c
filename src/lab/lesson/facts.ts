/**
 * Records what happened during a lesson: events of the nodes, each command with its output and
 * times, and the node for each name that the lesson uses.
 */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterEvent, ClusterStatus } from '../../cluster/driver.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { TappedFrame } from '../../store/net/frame-tap.ts';

/** `from` and `to` are in milliseconds, on the same clock as the events. */
export interface ExecutedLessonStatement {
  /**
   * The command as the lesson contains it, with names instead of node ids, such as `kill $first`.
   */
  readonly statement: string;
  readonly lines: readonly string[];
  readonly from: number;
  readonly to: number;
}

export interface ElectedLeader {
  readonly node: NodeId;
  readonly term: number;
  readonly at: number;
}

/** A candidate and the nodes that voted for it, itself included. */
export interface ElectionCandidateVotes {
  readonly node: NodeId;
  readonly term: number;
  readonly at: number;
  readonly voters: readonly NodeId[];
  readonly refusers: readonly NodeId[];
}

type EventOf<Type extends RaftEvent['type']> = RaftEvent & { readonly type: Type };

export class LessonFacts {
  readonly #status: () => ClusterStatus;
  readonly #fill: (text: string) => string;
  readonly #events: ClusterEvent[] = [];
  readonly #done: ExecutedLessonStatement[] = [];
  readonly #frames: TappedFrame[] = [];
  readonly #notes = new Map<string, number>();
  readonly #words = new Map<string, readonly string[]>();

  /**
   * `fill` replaces each `$name` in a lesson's text by the node to which the lesson has given this
   * name.
   */
  constructor(status: () => ClusterStatus, fill: (text: string) => string) {
    this.#status = status;
    this.#fill = fill;
  }

  addEvent(event: ClusterEvent): void {
    this.#events.push(event);
  }

  addDone(done: ExecutedLessonStatement): void {
    this.#done.push(done);
  }

  addFrame(frame: TappedFrame): void {
    this.#frames.push(frame);
  }

  /** What the statements with `at` have sent and received, oldest first. */
  get frames(): readonly TappedFrame[] {
    return this.#frames;
  }

  get status(): ClusterStatus {
    return this.#status();
  }

  node(name: string): string {
    return this.#fill(`$${name}`);
  }

  /**
   * The newest executed command that equals `words`, or else starts with them. Null if there is
   * none.
   */
  statement(words: string): ExecutedLessonStatement | null {
    const exact = this.#done.findLast(({ statement }) => statement === words);
    return exact ?? this.#done.findLast(({ statement }) => statement.startsWith(words)) ?? null;
  }

  /**
   * What the command printed, in one line: `OK`, `refused: it did not happen`,
   * `unknown: it may have happened`.
   */
  answer(words: string): string | null {
    const done = this.statement(words);
    if (done === null) return null;
    // `finish NAME` and `retry NAME` print the name before each line.
    const [verb, name] = done.statement.split(' ');
    const isNamed = verb === 'finish' || verb === 'retry';
    return done.lines.map((line) => (isNamed ? line.slice(`${name}: `.length) : line)).join(' ');
  }

  /**
   * Returns how many milliseconds a command of the lesson took; null if it has not run. `words`:
   * how the command begins.
   */
  tookMs(words: string): number | null {
    const done = this.statement(words);
    return done === null ? null : done.to - done.from;
  }

  note(name: string, value: number): void {
    this.#notes.set(name, value);
  }

  noted(name: string): number | null {
    return this.#notes.get(name) ?? null;
  }

  save(name: string, words: readonly string[]): void {
    this.#words.set(name, words);
  }

  saved(name: string): readonly string[] {
    return this.#words.get(name) ?? [];
  }

  /** The first leader elected after the command that starts with `words` began. */
  leaderAfter(words: string): ElectedLeader | null {
    const from = this.statement(words)?.from;
    if (from === undefined) return null;
    for (const { event, node, at } of this.#eventsOf('role')) {
      if (at >= from && event.role === 'leader') return { node, term: event.term, at };
    }
    return null;
  }

  /**
   * Returns the milliseconds from the start of a lesson's command to the election of the next
   * leader; null if none was elected. A fault takes effect before its command returns, so the end
   * of the command may come after the election.
   */
  untilLeader(words: string): number | null {
    const led = this.leaderAfter(words);
    const done = this.statement(words);
    return led === null || done === null ? null : Math.round(led.at - done.from);
  }

  /**
   * Whether the first node to campaign after a command of the lesson did so because its leader's
   * connection had closed.
   */
  sawConnectionClose(words: string): boolean {
    const from = this.statement(words)?.from ?? Number.POSITIVE_INFINITY;
    const [first] = this.#eventsOf('election')
      .filter(({ at }) => at >= from)
      .sort((a, b) => a.at - b.at);
    return first?.event.cause?.kind === 'leader-gone';
  }

  /**
   * Returns all candidacies since a command of the lesson began, oldest first. Pre-votes are left
   * out: they change no term.
   */
  candidacies(words: string): readonly ElectionCandidateVotes[] {
    const from = this.statement(words)?.from;
    if (from === undefined) return [];

    const candidacies = this.#eventsOf('election').filter(
      ({ event, at }) => at >= from && !event.preVote,
    );

    return candidacies.map(({ event: { term }, node, at }) => {
      const replies = this.#eventsOf('vote-received').filter(
        ({ event, node: to }) => to === node && event.term === term && !event.preVote,
      );
      const of = (granted: boolean): readonly NodeId[] => [
        ...new Set(
          replies.filter(({ event }) => event.granted === granted).map(({ event }) => event.from),
        ),
      ];
      return { node, term, at, voters: [node, ...of(true)], refusers: of(false) };
    });
  }

  /** Returns the nodes that have truncated their logs since a command of the lesson began. */
  truncated(words: string): readonly NodeId[] {
    const from = this.statement(words)?.from ?? Number.POSITIVE_INFINITY;
    return [
      ...new Set(
        this.#eventsOf('truncated')
          .filter(({ at }) => at >= from)
          .map(({ node }) => node),
      ),
    ];
  }

  #eventsOf<Type extends RaftEvent['type']>(
    type: Type,
  ): readonly { event: EventOf<Type>; node: NodeId; at: number }[] {
    return this.#events.flatMap(({ raft, node, time }) =>
      raft !== undefined && node !== null && isOf(raft, type)
        ? [{ event: raft, node, at: time }]
        : [],
    );
  }
}

function isOf<Type extends RaftEvent['type']>(
  event: RaftEvent,
  type: Type,
): event is EventOf<Type> {
  return event.type === type;
}
