import { styleText } from 'node:util';
import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const BAR_WIDTH = 20;
/** Without a terminal, a line is printed after each of this many parts of the files. */
const STEPS = 10;

/** Shows how many test files have run: on one line of a terminal, and otherwise on a few lines. */
export default class ProgressReporter implements Reporter {
  #files = 0;
  #done = 0;
  #failed = 0;
  #startedAt = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#files = specifications.length;
    this.#startedAt = performance.now();
    this.#draw();
  }

  onTestModuleEnd(module: TestModule): void {
    const before = this.#share(STEPS);
    this.#done += 1;
    if (!module.ok()) this.#failed += 1;
    if (process.stdout.isTTY || this.#share(STEPS) > before) this.#draw();
  }

  #share(of: number): number {
    return Math.floor((of * this.#done) / Math.max(1, this.#files));
  }

  #draw(): void {
    const bar = '#'.repeat(this.#share(BAR_WIDTH)).padEnd(BAR_WIDTH, '.');
    const seconds = Math.round((performance.now() - this.#startedAt) / 1_000);
    const failed = this.#failed === 0 ? '' : styleText('red', `, ${this.#failed} failed`);
    const line = `[${bar}] ${this.#done} of ${this.#files} test files in ${seconds} s${failed}`;
    // The cursor returns to the start of the line, so that the report of a failure overwrites it.
    process.stdout.write(
      process.stdout.isTTY && this.#done < this.#files ? `\x1b[K${line}\r` : `${line}\n`,
    );
  }
}
