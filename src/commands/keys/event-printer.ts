/**
 * Prints the events of `watch`. A pipe gets the events that have arrived together in one write,
 * since a write costs more than everything else that happens to an event.
 */

import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { formatStoredValue } from '../../base/text/stored-value.ts';
import { formatTsvRow } from '../../base/text/tsv.ts';
import type { PutOrDeleteEvent } from '../../client/kv-client.ts';
import type { CommandContext, ListWriter } from '../command.ts';
import { stringifyTerminalSafeJson } from '../render-result.ts';
import { buildForms, findPrintedForm, type ShownLines } from '../result-forms.ts';
import { watchEventToJson } from './value-json.ts';

export const formatEventForPipe = ({ type, key, revision, kv }: PutOrDeleteEvent): string =>
  `${formatTsvRow([String(revision), type, key, kv?.value ?? ''])}\n`;

/** Disposing of it writes the last events. */
export class EventPrinter implements AsyncDisposable {
  readonly #context: CommandContext;
  readonly #givesPrevious: boolean;
  readonly #isJson: boolean;
  /** Null if each event is emitted by itself. */
  readonly #writer: ListWriter | null;
  #unwritten = '';
  #lastWrite: Promise<void> = Promise.resolve();

  /** `givesPrevious`: whether the JSON of an event has its previous value. */
  constructor(context: CommandContext, givesPrevious: boolean) {
    const form = findPrintedForm(context, { json: true, raw: true });
    this.#context = context;
    this.#givesPrevious = givesPrevious;
    this.#isJson = form === 'json';
    this.#writer = form === 'json' || form === 'raw' ? (context.listWriter ?? null) : null;
  }

  /** Resolves when more can be printed. */
  print(event: PutOrDeleteEvent): Promise<void> {
    if (this.#writer === null) return this.#emit(event);

    // The next tick comes as soon as the watch has to wait for an event.
    if (this.#unwritten === '') process.nextTick(() => this.#write());
    this.#unwritten += this.#isJson
      ? `${stringifyTerminalSafeJson(this.#toJson(event))}\n`
      : formatEventForPipe(event);
    return this.#lastWrite;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#write();
    return this.#lastWrite;
  }

  #write(): void {
    if (this.#writer === null || this.#unwritten === '') return;
    this.#lastWrite = this.#writer.writeText(this.#unwritten);
    this.#unwritten = '';
  }

  async #emit(event: PutOrDeleteEvent): Promise<void> {
    const { emit, isInteractive } = this.#context;
    const forms = await buildForms(this.#context, {
      lines: () => (isInteractive ? describeWatchEvent(event) : [eventLine(event)]),
      raw: () => formatEventForPipe(event),
      json: () => this.#toJson(event),
    });
    await emit?.({ raw: '', ...forms });
  }

  #toJson(event: PutOrDeleteEvent): object {
    const { previous: _, ...bare } = event;
    return watchEventToJson(this.#givesPrevious ? event : bare);
  }
}

async function describeWatchEvent(event: PutOrDeleteEvent): Promise<ShownLines> {
  const { describeEvent } = await import('./event-rows.ts');
  return { lines: describeEvent(event, event.key), showsChanges: true };
}

function eventLine({ type, key, revision, kv, previous }: PutOrDeleteEvent): string {
  const before =
    previous === undefined
      ? ''
      : `  was ${previous === null ? '(nil)' : formatStoredValue(previous.value)}`;
  return type === 'put'
    ? `rev ${revision}  put ${quoteConsoleShellWord(key)} ${formatStoredValue(kv?.value ?? '')}${before}`
    : `rev ${revision}  del ${quoteConsoleShellWord(key)}${before}`;
}
