/**
 * Prints the output of the commands of a command line or a script.
 *
 * A long listing writes its first rows while it runs. In JSON, they begin the document, and the
 * next result completes it: with the last rows and the other fields, or with `error`.
 */
import type {
  CommandContext,
  CommandResult,
  ListWriter,
  PartialCommandResult,
  ResultForm,
} from '../command.ts';
import { isFailedCommandResult } from '../failure.ts';
import { stringifyTerminalSafeJson } from '../render-result.ts';
import { type CliIo, type GlobalCliOptions, writeWithBackpressure } from './io.ts';
import { printCommandResult, printPartialResult, toOutputBytes } from './print.ts';

type Style = Pick<GlobalCliOptions, 'json' | 'color' | 'quiet'>;

export class ResultPrinter implements ListWriter {
  readonly #io: CliIo;
  readonly #style: Style;
  /** The field whose array has been begun; null between two JSON documents. */
  #openField: string | null = null;

  constructor(io: CliIo, style: Style) {
    this.#io = io;
    this.#style = style;
  }

  /** The part of a command's context that leads to this printer. */
  get context(): Required<Pick<CommandContext, 'emit' | 'listWriter' | 'printedForms'>> {
    const textForm: ResultForm = this.#io.out.isTTY === true ? 'lines' : 'raw';
    return {
      emit: (part) => this.#printPart(part),
      listWriter: this,
      printedForms: [this.#style.json ? 'json' : textForm],
    };
  }

  writeText(text: string): Promise<void> {
    return writeWithBackpressure(this.#io.out, toOutputBytes(text));
  }

  writeItems(field: string, items: readonly unknown[]): Promise<void> {
    const lead = this.#openField === null ? `{${JSON.stringify(field)}:[` : ',';
    this.#openField = field;
    return this.writeText(lead + stringifyTerminalSafeJson(items).slice(1, -1));
  }

  /** Resolves with the exit code. */
  async print(result: CommandResult): Promise<number> {
    if (this.#openField === null) return printCommandResult(this.#io, this.#style, result);

    await this.#closeDocument(this.#openField, result.json);
    // A program that only takes the rows would miss the field `error`.
    if (isFailedCommandResult(result)) {
      await printCommandResult(this.#io, { ...this.#style, json: false }, result);
    }
    return result.exit;
  }

  /** A repeated command emits each result but the last. */
  #printPart(part: PartialCommandResult): Promise<void> {
    return this.#openField === null || part.json === null
      ? printPartialResult(this.#io, this.#style, part)
      : this.#closeDocument(this.#openField, part.json);
  }

  async #closeDocument(field: string, json: unknown): Promise<void> {
    const { [field]: items, ...others } = json as Readonly<Record<string, unknown>>;
    if (Array.isArray(items) && items.length > 0) await this.writeItems(field, items);
    this.#openField = null;
    await this.writeText(`],${stringifyTerminalSafeJson(others).slice(1)}\n`);
  }
}
