import type { RecordedOperation } from '../../check/history.ts';
import type { HistoryVerdict } from '../../cluster/checks/check-thread.ts';
import { CheckWorker } from '../../cluster/checks/check-worker.ts';
import type { TortureFindings } from './findings.ts';
import type { TortureEpochReport } from './progress.ts';

/** Checks each epoch's history in a thread, while the next epoch runs. */
export class HistoryJudge {
  /** In the order of their verdicts. */
  readonly epochs: TortureEpochReport[] = [];
  readonly counterexamples: HistoryVerdict[] = [];
  readonly #checker = new CheckWorker();
  readonly #verdicts: Promise<void>[] = [];
  readonly #findings: TortureFindings;

  constructor(findings: TortureFindings) {
    this.#findings = findings;
  }

  get pendingCount(): number {
    return this.#checker.open;
  }

  checkEpoch(
    operations: readonly RecordedOperation[],
    report: Omit<TortureEpochReport, 'verdict'>,
  ): void {
    const verdict = this.#checker.check(`epoch ${report.epoch}`, operations).then(
      (judgement) => {
        this.epochs.push({ ...report, verdict: judgement.verdict });
        if (judgement.verdict === 'linearizable') return;
        if (judgement.verdict === 'gave-up') {
          this.#findings.failures.push(`epoch ${report.epoch}: the checker gave up on its history`);
        }
        this.#findings.violations.push(
          ...judgement.violations.map((text) => `epoch ${report.epoch}: ${text}`),
        );
        this.counterexamples.push(judgement);
      },
      (error: Error) =>
        void this.#findings.failures.push(
          `epoch ${report.epoch} was not checked: ${error.message}`,
        ),
    );

    this.#verdicts.push(verdict);
  }

  /** Waits for the remaining verdicts, and ends the thread. */
  async finish(): Promise<void> {
    await Promise.all(this.#verdicts);
    await this.#checker.close();
  }
}
