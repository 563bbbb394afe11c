/**
 * Checks the diagnosis against what clients experience. The fault ledger is hidden from it, as on a
 * real machine.
 */
import type { ClusterDriver } from '../../cluster/driver.ts';
import { isAdvice } from '../../explain/diagnosis/summary.ts';
import type { Finding } from '../../explain/finding.ts';
import { listFindings } from '../../explain/findings.ts';

const SAMPLE_MS = 100;
/** 3 s. Samples are counted instead of time, so that a stall of this process is not an outage. */
const OUTAGE_SAMPLES = 30;

export class DiagnosisCheck {
  /** Periods of 3 s in which no put succeeded. */
  outages = 0;
  /** Those of them in which no finding was an error. */
  missed = 0;
  readonly #driver: Pick<ClusterDriver, 'status'>;
  #timer: NodeJS.Timeout | undefined;
  #samples = 0;
  #hasError = false;

  constructor(driver: Pick<ClusterDriver, 'status'>) {
    this.#driver = driver;
  }

  /** Call it while clients send puts. */
  start(): void {
    this.putSucceeded();
    this.#timer = setInterval(() => this.#sample(), SAMPLE_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  putSucceeded(): void {
    this.#samples = 0;
    this.#hasError = false;
  }

  /**
   * Findings that a healed cluster must not have. A failed snapshot, exits from disk faults and
   * slow commits are rightly reported for a while.
   */
  problems(): readonly Finding[] {
    const status = { ...this.#driver.status(), faults: [] };
    const findings = listFindings({ status, events: [], wall: Date.now(), now: performance.now() });
    return findings.filter(
      (finding) =>
        finding.severity !== 'info' &&
        !isAdvice(finding) &&
        !['snapshot', 'restarts', 'slow-commits'].includes(finding.kind),
    );
  }

  #sample(): void {
    this.#samples += 1;
    // While puts succeed, the findings need not be computed.
    if (this.#samples > 1) {
      this.#hasError ||= this.problems().some(({ severity }) => severity === 'error');
    }
    if (this.#samples < OUTAGE_SAMPLES) return;
    this.outages += 1;
    if (!this.#hasError) this.missed += 1;
    this.putSucceeded();
  }
}
