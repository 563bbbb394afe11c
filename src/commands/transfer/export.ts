/** `export FILE`: writes all keys in the order of their bytes, as they were at one revision. */

import { lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import { asRevision } from '../../base/brand.ts';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { isCompacted } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { FAILED_EXPORT_LINE } from '../../base/text/failed-export-line.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { quoteForUserShell } from '../../base/text/quote.ts';
import { storedByteLength } from '../../base/text/stored-value.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { readRangePages } from '../../client/reading/range-reader.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { copyRevision, PAGE_DEADLINE_MS, type Pages } from '../../cluster/keys/copy-revision.ts';
import { describeReadablePart } from '../../cluster/keys/readable-prefixes.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { askAboutNeighbours } from '../keys/prefix-check.ts';
import { EXPORT_FORMATS } from '../programs/data.ts';
import { requireUserConsent } from '../terminal/ask.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { warnIfStopped } from '../terminal/stopped-cluster.ts';
import { describeWriteError, expandHome } from '../typed-path.ts';
import {
  type ExportFormat,
  keepsLeases,
  needsAllKeysBeforeExport,
  needsEscaping,
  selectExportLayout,
} from './export-formats.ts';
import {
  type ExportTarget,
  isStandardOutputPath,
  openExportFile,
  openExportTarget,
  toTargetError,
  withoutGzipEnding,
} from './export-target.ts';
import { ExportText, escapeExport } from './export-text.ts';
import { LeaseLookup } from './lease-lookup.ts';
import { refuseMisleadingName } from './misleading-name.ts';
import { confirmEmptyExport, confirmReplacement } from './replaced-file.ts';

export async function runExportCommand(
  invocation: CliCommandInvocation<'export'>,
): Promise<number> {
  const { io, globals, args, flags } = invocation;
  const path = args[0] ?? '-';
  const format = formatFor(path, flags.format);
  const toOutput = isStandardOutputPath(path);
  if (toOutput && globals.json) {
    throw new UsageError('--json and the data cannot share standard output', {
      next: 'name a file',
    });
  }

  refuseMisleadingName(invocation, path);
  const driver = await io.open(globals, { watch: false });
  warnIfStopped(invocation, driver);
  const interrupt = installInterruptHandler();
  const startedAt = performance.now();
  try {
    await confirmPrefix(invocation, driver, interrupt.signal);
    await confirmReplacement(invocation, path, 'an export', {
      signal: interrupt.signal,
      ...(format === 'tsv' && { alsoWrites: 'a table with tabs' }),
    });
    const target = await openExportTarget(path, io, interrupt.signal);
    const { keys, leased, firstLeased, skipped, oversized, revision } = await copy(invocation, {
      kv: driver.kv,
      format,
      target,
      signal: interrupt.signal,
      skipsLeased: flags.skipLeased,
    });
    const elapsedMs = performance.now() - startedAt;
    const rate = Math.round((keys / elapsedMs) * 1_000);
    const moment =
      revision === null ? ', each page at its own revision' : ` at revision ${revision}`;
    const summary = `exported ${formatCountWithNoun(keys, 'key')}${moment} in ${formatPreciseTime(elapsedMs)} (${formatWithCommas(rate)}/s)`;
    const limited = describeReadablePart(driver.status().limitedToken, flags.prefix ?? '');
    const notes = [
      ...notesOf(keepsLeases(format) ? 0 : leased, firstLeased, skipped, oversized),
      ...(limited === null ? [] : [limited]),
    ];
    const json = {
      exported: keys,
      file: path,
      format,
      revision,
      seconds: elapsedMs / 1_000,
      rate,
      ...(leased === 0 ? {} : { leased }),
      ...(flags.skipLeased && { skipped }),
      ...(oversized === 0 ? {} : { oversized }),
      ...(limited === null ? {} : { limited }),
    };
    if (!toOutput) {
      await printLinesOrJson(io, globals, [`${summary} to ${path}, as ${format}`, ...notes], json);
    } else if (!globals.quiet) {
      io.err.write([summary, ...notes].map((line) => `${line}\n`).join(''));
    }
    return 0;
  } finally {
    interrupt.done();
    await driver.close();
  }
}

/** An export to the screen only shows the keys. */
async function confirmPrefix(
  invocation: CliCommandInvocation<'export'>,
  driver: ClusterDriver,
  signal: AbortSignal,
): Promise<void> {
  const {
    io,
    args,
    flags: { prefix },
  } = invocation;
  if (prefix === null || (isStandardOutputPath(args[0] ?? '-') && io.out.isTTY === true)) return;

  const formatLine = (folder: string): string =>
    repeatLine('export', invocation, { prefix: folder });
  const question = await askAboutNeighbours(driver.kv, [{ prefix, formatFor: formatLine }], {
    deadlineMs: PAGE_DEADLINE_MS,
    signal,
  });
  await requireUserConsent(invocation, question, { name: driver.status().name, signal });
}

/**
 * Writes keys that are already read, in the format of the name's extension. Resolves with the
 * absolute path.
 */
export async function exportToNewFile(
  kv: KvClient,
  name: string,
  kvs: readonly KeyValue[],
  signal: AbortSignal,
): Promise<string> {
  const path = resolve(expandHome(name));
  try {
    await writeNewFile(kv, path, kvs, signal);
    return path;
  } catch (error) {
    if (systemErrorCodeOf(error) === null || signal.aborted) throw error;
    throw new UsageError(`${describeWriteError(error)}, so ${path} was not written`);
  }
}

async function writeNewFile(
  kv: KvClient,
  path: string,
  kvs: readonly KeyValue[],
  signal: AbortSignal,
): Promise<void> {
  const format = formatFor(path, null);
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) {
    throw new UsageError(`${path} exists`, { next: 'choose another name' });
  }

  async function* pages(): ReturnType<Pages> {
    for (let at = 0; at < kvs.length; at += LIMITS.rangeRows) {
      yield {
        kvs: kvs.slice(at, at + LIMITS.rangeRows),
        count: kvs.length,
        more: at + LIMITS.rangeRows < kvs.length,
        revision: asRevision(0),
      };
    }
  }

  const target = await openExportFile(path);
  try {
    await writePages({ kv, format, target, signal, skipsLeased: false }, pages, true, null);
    signal.throwIfAborted();
    await target.finish();
  } catch (error) {
    await target.discard();
    throw error;
  }
}

function notesOf(
  leased: number,
  firstLeased: string | null,
  skipped: number,
  oversized: number,
): readonly string[] {
  const leases = `${formatCountWithNoun(leased, 'key')} will expire with a lease or a TTL; only NDJSON keeps those, so these keys will not expire after an import (the first is ${escapeForTerminal(firstLeased ?? '')}); --skip-leased leaves them out`;
  const skips = `left out ${formatCountWithNoun(skipped, 'key')} with a lease`;
  const sizes = `import will refuse ${formatCountWithNoun(oversized, 'value')} of over 1 MiB; backup keeps such values`;
  return [
    ...(leased === 0 ? [] : [leases]),
    ...(skipped === 0 ? [] : [skips]),
    ...(oversized === 0 ? [] : [sizes]),
  ];
}

function formatFor(path: string, wanted: ExportFormat | null): ExportFormat {
  const ending = /\.([a-z]+)$/i.exec(withoutGzipEnding(path))?.[1]?.toLowerCase();
  const stem = /^(.*)\.(?:xls[xmb]?|ods|numbers)$/is.exec(path)?.[1];
  if (stem !== undefined && (wanted === null || wanted === 'spreadsheet')) {
    throw new UsageError(`export cannot write .${ending} files`, {
      next: `for a spreadsheet: export ${quoteForUserShell(`${stem}.csv`)} --format spreadsheet`,
    });
  }
  if (wanted !== null) return wanted;
  return ending === 'tab' ? 'tsv' : (EXPORT_FORMATS.find((known) => known === ending) ?? 'ndjson');
}

interface ExportJob {
  readonly kv: KvClient;
  readonly format: ExportFormat;
  readonly target: ExportTarget;
  readonly signal: AbortSignal;
  readonly skipsLeased: boolean;
}

interface ExportTotals {
  readonly keys: number;
  readonly leased: number;
  readonly firstLeased: string | null;
  /** Number of keys that --skip-leased has left out. */
  readonly skipped: number;
  /** Number of values above the limit of `import`. Clients of etcd's API can write them. */
  readonly oversized: number;
  /**
   * The store revision of all exported keys; null with --any-revision, where each page is read at
   * its own revision.
   */
  readonly revision: number | null;
}

async function copy(
  invocation: CliCommandInvocation<'export'>,
  work: ExportJob,
): Promise<ExportTotals> {
  const { kv, signal, target } = work;
  const { anyRevision, prefix } = invocation.flags;
  const progress = new ProgressBar(invocation.io.err, invocation.globals.quiet);
  try {
    const write = (pages: Pages): Promise<ExportTotals> =>
      writePages(work, pages, !anyRevision, progress);
    const exported = await (anyRevision
      ? write(() =>
          readRangePages(kv, { prefix }, { deadlineMs: PAGE_DEADLINE_MS, signal, isPinned: false }),
        )
      : copyRevision(kv, { prefix, revision: null, signal }, target, write));
    if (exported.keys === 0) await confirmEmptyExport(invocation, signal);
    await target.finish();
    return exported;
  } catch (error) {
    await markAsFailed(work);
    await target.discard();
    if (target.restart === null && isCompacted(error)) {
      throw new Error(
        `the output is incomplete: ${error.message}; export to a file, or add --any-revision`,
      );
    }
    throw toTargetError(error, invocation.args[0] ?? '-', work);
  } finally {
    progress.end();
  }
}

/** A file is discarded instead, and a JSON document shows the failure by its missing end. */
async function markAsFailed({ format, target }: ExportJob): Promise<void> {
  if (target.restart !== null || format === 'json') return;
  // The stream itself may be what has failed.
  await target.write(`${FAILED_EXPORT_LINE}\n`).catch(() => {});
}

async function writePages(
  { kv, format, target, signal, skipsLeased }: ExportJob,
  pages: Pages,
  isPinned: boolean,
  progress: ProgressBar | null,
): Promise<ExportTotals> {
  const isWanted = ({ lease }: KeyValue): boolean => !skipsLeased || lease === undefined;
  const hasSpecial =
    needsAllKeysBeforeExport(format) && (await hasSpecialKey(format, pages, isWanted));
  const shape = selectExportLayout(format, hasSpecial || (format === 'csv' && !isPinned));
  const text = new ExportText(shape);
  const write = (part: string): Promise<unknown> =>
    target.write(target.isTerminal === true ? escapeExport(part, format) : part);
  const leases = new LeaseLookup(kv, { deadlineMs: PAGE_DEADLINE_MS, signal });
  let keys = 0;
  let leased = 0;
  let firstLeased: string | null = null;
  let skipped = 0;
  let oversized = 0;
  let total: number | null = null;
  let revision: number | null = null;
  for await (const page of pages()) {
    revision ??= page.revision;
    total ??= page.count;
    const kvs = page.kvs.filter(isWanted);
    skipped += page.kvs.length - kvs.length;
    if (kvs.length === 0) continue;
    const records = keepsLeases(format) ? await leases.addTimesToLive(kvs) : kvs;
    await write(text.add(records));
    keys += kvs.length;
    for (const { lease } of kvs) if (lease !== undefined) leased += 1;
    firstLeased ??= kvs.find(({ lease }) => lease !== undefined)?.key ?? null;
    oversized += kvs.filter(
      ({ value }) =>
        3 * value.length > LIMITS.valueBytes && storedByteLength(value) > LIMITS.valueBytes,
    ).length;
    progress?.update({ done: keys + skipped, total, count: keys, noun: 'keys' });
  }

  await write(text.end());
  return { keys, leased, firstLeased, skipped, oversized, revision: isPinned ? revision : null };
}

async function hasSpecialKey(
  format: ExportFormat,
  pages: Pages,
  isWanted: (kv: KeyValue) => boolean,
): Promise<boolean> {
  for await (const { kvs } of pages()) {
    if (kvs.some((kv) => isWanted(kv) && needsEscaping(format, kv))) return true;
  }
  return false;
}
