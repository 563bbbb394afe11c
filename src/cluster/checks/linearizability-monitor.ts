/**
 * Checks whether the responses to this program's calls are linearizable. Revisions are compared
 * with real time immediately; the full check runs on batches. Memory is bounded: under high load
 * some operations are left out and counted.
 */
import { asWallClockTime } from '../../base/brand.ts';
import { StateHasher } from '../../base/state-hash.ts';
import type { RecordedOperation } from '../../check/history.ts';
import { describeOperation } from '../../check/operation-description.ts';
import {
  OperationRecorder,
  type RecordedOperationRequest,
  type RecordedOperationResponse,
} from '../../check/operation-recorder.ts';
import type { WindowedVerdict } from '../../check/windows.ts';
import type { LinearizabilityStatus } from '../safety-checks.ts';

/**
 * Number of waiting operations at which their linearizability check starts at once, instead of
 * after a pause in the calls.
 */
const BATCH_SIZE = 1_024;
/** Operations that may wait while others are checked. At the limit, the older ones are left out. */
export const MAX_WAITING = 4_096;
const PAUSE_MS = 200;
/** Steady traffic never pauses, and its verdict must not wait for a full slice. */
const MAX_WAIT_MS = 3_000;
/** Longer values are shortened, and distinguished by a checksum. */
const SHORT_VALUE = 48;
/**
 * Maximum number of rows of a range response that are recorded for the linearizability check.
 * Further rows are left out.
 */
const MAX_ROWS = 64;

export interface LinearizabilityCallbacks {
  /** Checks operations for linearizability. Resolves with null if no verdict was possible. */
  readonly judge: (operations: readonly RecordedOperation[]) => Promise<WindowedVerdict | null>;
  readonly onVerdict: () => void;
}

export interface InFlightKvOperation {
  readonly id: number;
  readonly slot: number;
  /**
   * Highest revision that any response had reported before this call began. A response with a lower
   * revision is out of date.
   */
  readonly floor: number;
}

export class LinearizabilityMonitor {
  readonly #options: LinearizabilityCallbacks;
  readonly #recorder = new OperationRecorder((operation) => this.#add(operation));
  readonly #freeSlots: number[] = [];
  #slots = 0;
  #waiting: RecordedOperation[] = [];
  #judging = false;
  #timer: NodeJS.Timeout | null = null;
  #waitingSince = 0;
  #floor = 0;
  #newest: RecordedOperation | null = null;
  #status: LinearizabilityStatus = {
    verdict: 'none',
    checked: 0,
    waiting: 0,
    leftOut: 0,
    unknown: 0,
    lastAt: null,
    detail: null,
    culprit: null,
  };

  constructor(options: LinearizabilityCallbacks) {
    this.#options = options;
  }

  status(): LinearizabilityStatus {
    return { ...this.#status, waiting: this.#waiting.length };
  }

  called(request: RecordedOperationRequest): InFlightKvOperation {
    const slot = this.#freeSlots.pop() ?? this.#slots++;
    const id = this.#recorder.call(`c${slot + 1}`, now(), shortRequest(request));
    return { id, slot, floor: this.#floor };
  }

  answered(call: InFlightKvOperation, answer: RecordedOperationResponse): void {
    this.#recorder.ok(call.id, now(), shortResponse(answer));
    this.#freeSlots.push(call.slot);
    const { revision } = answer;
    if (revision === undefined) return;
    const changed =
      this.#newest?.op === 'put' || answer.deleted === true || answer.swapped === true;
    if (revision < call.floor + (changed ? 1 : 0)) this.#tooOld(call.floor);
    this.#floor = Math.max(this.#floor, revision);
  }

  failed(call: InFlightKvOperation): void {
    this.#recorder.failed(call.id, now());
    this.#freeSlots.push(call.slot);
  }

  unknown(call: InFlightKvOperation): void {
    this.#recorder.unknown(call.id);
    this.#freeSlots.push(call.slot);
    this.#status = { ...this.#status, unknown: this.#status.unknown + 1 };
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #add(operation: RecordedOperation): void {
    this.#newest = operation;
    if (operation.outcome !== 'ok') return;
    if (this.#waiting.length >= MAX_WAITING) {
      this.#omit(this.#waiting.length - BATCH_SIZE);
      this.#waiting = this.#waiting.slice(-BATCH_SIZE);
    }
    this.#waiting.push(operation);
    if (this.#judging) return;
    if (this.#waiting.length >= BATCH_SIZE) this.#runCheck();
    else if (this.#timer === null) this.#wait();
    else if (performance.now() - this.#waitingSince < MAX_WAIT_MS) this.#timer.refresh();
  }

  #wait(): void {
    this.#waitingSince = performance.now();
    this.#timer = setTimeout(() => this.#runCheck(), PAUSE_MS);
    this.#timer.unref();
  }

  #runCheck(): void {
    this.stop();
    if (this.#waiting.length === 0) return;
    const slice = this.#waiting;
    this.#waiting = [];
    this.#judging = true;
    void this.#options.judge(slice).then((verdict) => {
      this.#judging = false;
      if (verdict === null) this.#omit(slice.length);
      else this.#onVerdict(verdict);
      if (this.#waiting.length > 0 && this.#timer === null) this.#wait();
    });
  }

  #onVerdict({ linearizable, gaveUp, culprit }: WindowedVerdict): void {
    this.#omit(gaveUp);
    const checked = this.#status.checked + linearizable;
    this.#status = { ...this.#status, checked, lastAt: asWallClockTime(Date.now()) };
    if (culprit !== null) {
      this.#reportViolation(
        culprit.violations[0]?.text ?? 'no order explains the answers',
        culprit,
      );
    } else if (this.#status.verdict !== 'not-linearizable') {
      this.#status = { ...this.#status, verdict: checked > 0 ? 'linearizable' : 'gave-up' };
    }

    this.#options.onVerdict();
  }

  #tooOld(floor: number): void {
    const words = this.#newest === null ? '' : describeOperation(this.#newest);
    this.#reportViolation(
      `${words}: an earlier response had already reported revision ${floor}`,
      null,
    );
    this.#options.onVerdict();
  }

  #reportViolation(detail: string, culprit: LinearizabilityStatus['culprit']): void {
    if (this.#status.verdict === 'not-linearizable') return;
    this.#status = {
      ...this.#status,
      verdict: 'not-linearizable',
      lastAt: asWallClockTime(Date.now()),
      detail,
      culprit,
    };
  }

  #omit(operations: number): void {
    this.#status = { ...this.#status, leftOut: this.#status.leftOut + operations };
  }
}

/** Returns monotonic time in whole microseconds, with which recorded operations are ordered. */
function now(): number {
  return Math.floor(performance.now() * 1_000);
}

function shortRequest(request: RecordedOperationRequest): RecordedOperationRequest {
  switch (request.op) {
    case 'put':
      return { ...request, value: shortenValue(request.value) };
    case 'cas':
      return {
        ...request,
        value: shortenValue(request.value),
        expect: request.expect === null ? null : shortenValue(request.expect),
      };
    default:
      return request;
  }
}

function shortResponse({
  value,
  current,
  range,
  ...rest
}: RecordedOperationResponse): RecordedOperationResponse {
  const orNull = (text: string | null): string | null =>
    text === null ? null : shortenValue(text);
  return {
    ...rest,
    ...(value === undefined ? {} : { value: orNull(value) }),
    ...(current === undefined ? {} : { current: orNull(current) }),
    ...(range === undefined ? {} : { range: shortRange(range) }),
  };
}

function shortRange({
  kvs,
  count,
  more,
}: NonNullable<RecordedOperationResponse['range']>): NonNullable<
  RecordedOperationResponse['range']
> {
  const rows = kvs
    .slice(0, MAX_ROWS)
    .map(({ key, value }) => ({ key, value: shortenValue(value) }));
  return { kvs: rows, count, more: more === true || kvs.length > MAX_ROWS };
}

/** Two different values get the same short form only with a probability of 1 in 2^53. */
function shortenValue(value: string): string {
  if (value.length <= SHORT_VALUE) return value;
  const hash = new StateHasher();
  hash.text(value);
  const begin = value.slice(0, SHORT_VALUE / 2);
  return `${begin.isWellFormed() ? begin : begin.slice(0, -1)}… ${value.length} ${hash.value().toString(36)}`;
}
