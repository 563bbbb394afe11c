/**
 * Writes the results of a torture run to its folder: the history continuously, then report, events
 * and drawings.
 */

import { createWriteStream, type WriteStream } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeRecordedOperation, type RecordedOperation } from '../../check/history.ts';
import { toPublishedEvent } from '../../cluster/driver.ts';
import type { TortureReport } from './report.ts';
import type { TortureResult } from './result.ts';

const MODE = 0o600;

export class TortureResultWriter {
  readonly folder: string;
  readonly #history: WriteStream;
  #failure: Error | null = null;

  private constructor(folder: string, history: WriteStream) {
    this.folder = folder;
    this.#history = history;
    history.on('error', (error) => {
      this.#failure = error;
    });
  }

  static async open(folder: string): Promise<TortureResultWriter> {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    return new TortureResultWriter(
      folder,
      createWriteStream(join(folder, 'history.ndjson'), { mode: MODE }),
    );
  }

  add(operation: RecordedOperation): void {
    this.#history.write(`${encodeRecordedOperation(operation)}\n`);
  }

  /**
   * Writes the report of the torture run. Rejects when the history could not be written: a verdict
   * without it proves nothing.
   */
  async finish(
    result: TortureResult,
    report: TortureReport,
    lines: readonly string[],
  ): Promise<void> {
    await new Promise<void>((resolve) => this.#history.end(() => resolve()));
    if (this.#failure !== null) throw this.#failure;

    const put = (name: string, text: string): Promise<void> =>
      writeFile(join(this.folder, name), text, { mode: MODE });
    await Promise.all([
      put('report.json', `${JSON.stringify(report, null, 2)}\n`),
      put('report.txt', `${lines.join('\n')}\n`),
      put(
        'events.ndjson',
        result.events.map((event) => `${JSON.stringify(toPublishedEvent(event))}\n`).join(''),
      ),
      ...result.counterexamples.map(({ page }, at) =>
        page === null ? null : put(`culprit-${at + 1}.html`, page),
      ),
    ]);
  }
}
