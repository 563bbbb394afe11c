/** The console for screen readers: prints sentences and a prompt, and repaints nothing. */

import type { TypedFlags } from '../../base/text/advised-line.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import type { ClusterSession } from '../../commands/terminal/cluster-session.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { shellHistoryPath } from '../../commands/terminal/settings-file.ts';
import { isVictory } from '../../explain/explanation-context.ts';
import { describeFinding, isOutage } from '../../explain/finding.ts';
import { listLiveFindings } from '../../explain/findings.ts';
import { doesClusterReportLogEntries } from '../../explain/log-cells.ts';
import { applyRecentFaults } from '../../explain/recent-faults.ts';
import { ShellSession } from '../../shell/shell-session.ts';
import { SYSTEM_TIMERS } from '../frame/feed.ts';
import { healthOf, listCauses, nextStepOf } from '../state/diagnosis.ts';
import { describeLastElection, ELECTION_OFFER } from './spoken-election.ts';
import { SpokenJourney } from './spoken-journey.ts';
import { announceStaleKeys } from './spoken-keys.ts';
import { createPredictionAnnouncer, type PredictionAnnouncer } from './spoken-predictions.ts';

/**
 * Milliseconds for which a change of the cluster state must last before the screen reader announces
 * it.
 */
const SETTLE_MS = 1_000;

const READ_ONLY = { readOnlyReason: 'Read-only. To allow changes: attach --write' };

/** The caller closes `session` afterwards, which ends the announcements. */
export function runScreenReaderConsole(
  { io, globals }: CliCommandInvocation,
  session: ClusterSession,
  writable: boolean,
): Promise<number> {
  const announce = (text: string): void => shell.announce(text);
  const followCluster = (): SpokenJourney => {
    const { driver, clusterFlags } = session;
    const followed = new SpokenJourney(driver, SYSTEM_TIMERS, announce);
    const speaker = new ScreenReaderAnnouncer(driver, announce, Date.now, clusterFlags);
    speaker.start();
    session.onLeave(() => {
      speaker.stop();
      followed.stop();
    });
    return followed;
  };

  const answerLine = (line: string): readonly string[] | null => {
    if (/^(p|play)$/i.test(line)) return describeLastElection(session.driver);
    return /^(j|journey)$/i.test(line) ? journey.answer() : null;
  };

  const shell: ShellSession = new ShellSession(
    io,
    { ...globals, color: false },
    session.driver,
    shellHistoryPath(io.env),
    {
      ...(writable ? {} : READ_ONLY),
      spoken: true,
      answerLine,
      observeCommand: () => journey.observeCommand(),
      session,
      onSwitch: () => {
        journey = followCluster();
        return READ_ONLY;
      },
    },
  );

  let journey = followCluster();
  return shell.run();
}

/**
 * Announces important events and each lasting change. A fault has three announcements: forecast,
 * outcome and new state.
 */
export class ScreenReaderAnnouncer {
  readonly #driver: ClusterDriver;
  readonly #clusterFlags: TypedFlags;
  readonly #say: (text: string) => void;
  readonly #stops: ((() => void) | undefined)[] = [];
  readonly #predictions: PredictionAnnouncer;
  #pending: ClusterEvent[] = [];
  #lastSpoken = '';
  /** The steps of an election are offered once, after the first one that is announced. */
  #offer: 'not yet' | 'due' | 'made' = 'not yet';
  #timer: NodeJS.Timeout | null = null;

  constructor(
    driver: ClusterDriver,
    say: (text: string) => void,
    wall: () => number = Date.now,
    clusterFlags: TypedFlags = {},
  ) {
    this.#driver = driver;
    this.#clusterFlags = clusterFlags;
    this.#say = say;
    this.#predictions = createPredictionAnnouncer(say, wall);
  }

  start(): void {
    this.#sayState();
    // True while `onEvent` replays earlier events to the new listener; the screen reader does not
    // announce those.
    let past = true;
    this.#stops.push(
      this.#driver.onEvent((event) => {
        this.#predictions.event(event);
        if (!past && isVictory(event) && this.#offer === 'not yet') this.#offer = 'due';
        if (!past && isAnnounced(event)) this.#pending.push(event);
        this.#settle();
      }),
      this.#driver.onStatus?.(() => this.#poll()),
      () => this.#predictions.stop(),
      announceStaleKeys(this.#driver, this.#say),
    );

    past = false;
    this.#predictions.status(this.#driver.status());
  }

  #poll(): void {
    this.#predictions.status(this.#driver.status());
    this.#settle();
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const stop of this.#stops) stop?.();
  }

  #settle(): void {
    if (
      this.#timer !== null ||
      (this.#pending.length === 0 && this.#diagnosis() === this.#lastSpoken)
    ) {
      return;
    }
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#announce();
    }, SETTLE_MS);
  }

  #announce(): void {
    const unexpected = this.#pending.filter(({ time }) => !this.#predictions.explains(time));
    this.#pending = [];
    for (const event of unexpected) this.#say(describeEvent(event));

    // While the outcome of a fault is pending, the screen reader announces the cluster state only
    // after it.
    if (this.#predictions.isMeasuring()) {
      this.#settle();
      return;
    }

    this.#sayState();
    if (this.#offer !== 'due' || !doesClusterReportLogEntries(this.#driver.status())) return;

    this.#offer = 'made';
    this.#say(ELECTION_OFFER);
  }

  #diagnosis(): string {
    const context = {
      status: applyRecentFaults(this.#driver.status(), Date.now()),
      events: [],
      wall: Date.now(),
      now: performance.now(),
      clusterFlags: this.#clusterFlags,
    };

    const findings = listLiveFindings(context);
    const { severity, texts } = healthOf(context, findings);
    const [first] = findings;
    const { leader, term } = context.status;
    // The screen has these facts in its first line and on its cards.
    if (first === undefined || severity === 'info') return texts[0];
    if (!isOutage(first)) {
      return leader === null ? texts[0] : `${leader} leads term ${term}. ${texts[0]}`;
    }

    const causes = listCauses(first, findings).map(({ text }) => text);
    return [describeFinding(first), ...causes, nextStepOf(context, first)].join(' ');
  }

  #sayState(): void {
    const text = this.#diagnosis();
    if (text === this.#lastSpoken) return;
    this.#lastSpoken = text;
    this.#say(text);
  }
}

/** Votes and new followers are details, which `why` explains. */
function isAnnounced({ kind, severity, raft }: ClusterEvent): boolean {
  if (kind === 'vote') return false;
  return (
    severity !== 'info' ||
    kind === 'fault' ||
    kind === 'note' ||
    (raft?.type === 'role' && raft.role === 'leader')
  );
}

function describeEvent({ time, node, kind, text }: ClusterEvent): string {
  const subject = node === null ? '' : `${node} `;
  return `${formatClockTime(time, false)}, ${kind === 'fault' ? 'fault: ' : ''}${subject}${text}.`;
}
