/** What happened in one run, in the order in which it happened. */
import type { Site } from './source-line.ts';

export interface Row {
  readonly atMs: number;
  readonly program: string;
  /** The number of the call in its program; null for any other row. */
  readonly call: number | null;
  readonly text: string;
  /** Null for a row that is not a call. */
  readonly result: string | null;
  /** The whole arguments of a call, of which `text` may show only a part. */
  readonly input?: string | undefined;
  readonly isFault: boolean;
  readonly site: Site | null;
}

export interface Journal {
  /** A call has its row at the time of its result. */
  readonly rows: Row[];
  /**
   * Commands of the debugger that do to a cluster what the run did. Each comes before the row with
   * the index `before`.
   */
  readonly commands: { readonly before: number; readonly line: string }[];
}
