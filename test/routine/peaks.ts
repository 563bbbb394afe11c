/** Samples the disk and the memory of running nodes, and compares their peaks with the manual. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { formatByteSize } from '../../src/base/text/byte-size.ts';
import { pause } from '../../src/base/wait.ts';
import { diskBytesFor, memoryBytesFor } from '../../src/cluster/platform/node-sizes.ts';
import type { Operator } from '../../src/lab/torture/operator/operator.ts';

const SAMPLE_MS = 250;

type Resource = 'memory' | 'log' | 'disk';

/** The bounds of docs/operate/capacity.md. */
const boundsFor = (quotaBytes: number): Readonly<Record<Resource, number>> => ({
  memory: memoryBytesFor(quotaBytes),
  log: 1.5 * quotaBytes + 0.5e9,
  disk: diskBytesFor(quotaBytes),
});

function sizeOf(path: string): number {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() !== true) return found?.size ?? 0;
  return readdirSync(path).reduce((sum, name) => sum + sizeOf(join(path, name)), 0);
}

export class Peaks {
  readonly #peaks = new Map<Resource, { readonly node: string; readonly bytes: number }>();

  async sample(op: Operator, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const id of op.site.running) {
        this.#note('log', id, sizeOf(op.site.path('machines', id, 'data', 'wal')));
        this.#note('disk', id, sizeOf(op.site.path('machines', id, 'data')));
        // A node that is starting or stopping does not answer.
        const status = await op.status(id).catch(() => null);
        if (status !== null) this.#note('memory', id, status.memoryBytes);
      }
      await pause(SAMPLE_MS, signal);
    }
  }

  judge(quotaBytes: number): readonly { readonly text: string; readonly holds: boolean }[] {
    return Object.entries(boundsFor(quotaBytes)).map(([resource, bound]) => {
      const peak = this.#peaks.get(resource as Resource);
      if (peak === undefined) return { text: `${resource}: never measured`, holds: false };

      const text = `${resource}: ${formatByteSize(peak.bytes)} on ${peak.node}, of at most ${formatByteSize(bound)}`;
      return { text, holds: peak.bytes <= bound };
    });
  }

  #note(resource: Resource, node: string, bytes: number): void {
    if (bytes > (this.#peaks.get(resource)?.bytes ?? 0)) this.#peaks.set(resource, { node, bytes });
  }
}
