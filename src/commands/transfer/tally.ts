/** Counts what an import or a dry run reads: records, bad records and remarks. */
import { formatWithCommas } from '../../base/text/wording.ts';
import { excerpt, type Item, type Problem, shorten } from './formats/items.ts';
import { REMARKS, type Remark, type RemarkKind } from './formats/remarks.ts';
import { KeyTags } from './key-tags.ts';

const MAX_NAMES = 10;
const MAX_REPORTED = 20;

export interface BadRecord {
  readonly line: number;
  readonly message: string;
  /** Counted from 1: the place in a JSON file of one line. */
  readonly record?: number;
  readonly key?: string;
}

interface RemarkCount {
  readonly kind: RemarkKind;
  readonly line: number;
  records: number;
  readonly message: string;
  /** The first `MAX_NAMES`. */
  readonly names: string[];
}

export function describeBad({ line, message, record, key }: BadRecord): string {
  const position = [
    record === undefined ? [] : `record ${formatWithCommas(record)}`,
    key === undefined ? [] : `key ${excerpt(key)}`,
  ].flat();
  return `line ${formatWithCommas(line)}: ${message}${position.length === 0 ? '' : ` (${position.join(', ')})`}`;
}

export class Tally {
  readonly #skipsBad: boolean;
  readonly #report: (line: string) => void;
  readonly #keys = new KeyTags();
  readonly #remarks = new Map<RemarkKind, RemarkCount>();
  /** Records so far, bad ones included. */
  read = 0;
  bad = 0;
  stoppedBy: BadRecord | null = null;
  /** Whether --skip-bad would get past `stoppedBy`. */
  canSkip = false;

  constructor(skipsBad: boolean, report: (line: string) => void) {
    this.#skipsBad = skipsBad;
    this.#report = report;
  }

  get duplicates(): number {
    return this.#remarks.get('duplicate')?.records ?? 0;
  }

  stopsAt({ isFatal }: Problem): boolean {
    return isFatal === true || !this.#skipsBad;
  }

  add(item: Item): void {
    const { line } = item;
    if (item.type !== 'note') this.read += 1;
    if (item.type === 'record' && this.#keys.swap(item.key, 1) !== 0) {
      this.#remark({ kind: 'duplicate', names: [item.key] }, line);
    }
    if (item.type !== 'problem') {
      for (const remark of item.remarks ?? []) this.#remark(remark, line);
    } else {
      this.#addBad(item);
    }
  }

  end(isComplete: boolean): void {
    if (this.bad > MAX_REPORTED) {
      this.#report(`and ${formatWithCommas(this.bad - MAX_REPORTED)} more bad records`);
    }
    if (isComplete && this.read === 0) this.#remark({ kind: 'empty', names: [] }, 1);
  }

  lines(): readonly string[] {
    return [...this.#remarks.values()].map(({ line, records, message, names }) => {
      const more = records > 1 ? ` and ${formatWithCommas(records - 1)} more` : '';
      const listed =
        names.length === 0
          ? ''
          : ` (${names.map(excerpt).join(', ')}${names.length === MAX_NAMES ? ', …' : ''})`;
      return `line ${formatWithCommas(line)}${more}: ${message}${listed}`;
    });
  }

  json(): object {
    return {
      bad: this.bad,
      duplicates: this.duplicates,
      ...(this.#remarks.size > 0 && { remarks: [...this.#remarks.values()] }),
      ...(this.stoppedBy !== null && { problem: this.stoppedBy }),
    };
  }

  #addBad(problem: Item & Problem): void {
    const { line, message, key, isFatal } = problem;
    this.bad += 1;
    this.canSkip = isFatal !== true;
    const bad = {
      line,
      message,
      ...((this.canSkip || this.read > 1) && { record: this.read }),
      ...(key !== undefined && { key }),
    };
    if (this.stopsAt(problem)) this.stoppedBy = bad;
    else if (this.bad <= MAX_REPORTED) this.#report(describeBad(bad));
  }

  #remark({ kind, names }: Remark, line: number): void {
    const count = this.#remarks.get(kind) ?? {
      kind,
      line,
      records: 0,
      message: REMARKS[kind],
      names: [],
    };

    this.#remarks.set(kind, count);
    count.records += 1;
    for (const name of names.slice(0, MAX_NAMES).map(shorten)) {
      if (count.names.length < MAX_NAMES && !count.names.includes(name)) count.names.push(name);
    }
  }
}
