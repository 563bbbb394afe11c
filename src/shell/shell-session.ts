/**
 * The interactive shell: prompt, line editor, completion, history and results. It redraws only the
 * rows of the prompt.
 */

import { escapeForTerminal } from '../base/safe.ts';
import { measureTextWidth } from '../base/text/cell-width.ts';
import { isMembershipChangeAction } from '../cluster/actions.ts';
import type { ClusterDriver } from '../cluster/driver.ts';
import type {
  CommandContext,
  CommandResult,
  OutputFormatSetting,
  PartialCommandResult,
} from '../commands/command.ts';
import { stopsScript, toLastFailure } from '../commands/failure.ts';
import { withFullWidthAdvice } from '../commands/full-width.ts';
import type { PreparedCommand } from '../commands/gate.ts';
import { type Journal, labelOfLine, updateJournal } from '../commands/keys/change/journal.ts';
import type { EditorOutcome, ValueEditor } from '../commands/keys/value-edit.ts';
import { type ClusterSwitch, describeLeaving } from '../commands/other-clusters.ts';
import { createOutputFormatSetting } from '../commands/output.ts';
import type { ClusterSession } from '../commands/terminal/cluster-session.ts';
import { editInExternalEditor } from '../commands/terminal/external-editor.ts';
import {
  describeClosing,
  exitCodeOfSignal,
  installInterruptHandler,
} from '../commands/terminal/interrupt.ts';
import type { CliIo, GlobalCliOptions } from '../commands/terminal/io.ts';
import { formatLines, styleDimText } from '../commands/terminal/print.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import type { LastFailure } from '../explain/explanation-context.ts';
import { isComment, readCommands, splitCommands } from './command-reader.ts';
import { type CommandLayout, layOutEditedCommand, layOutEnteredCommand } from './command-rows.ts';
import {
  completeCommandLine,
  completedWord,
  remainingArgumentsHint,
  suggestFromHistory,
} from './completion.ts';
import { NO_PARENT_SHELL_MESSAGE, suspendProcessGroup } from './job-control.ts';
import { KeyDropper } from './key-dropper.ts';
import {
  applyCommandInput,
  clearEditorLine,
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorInputEvent,
  type LineEditorState,
  MAX_UNITS,
  OPEN_VALUE_HINT,
  replaceEditorText,
} from './line-editor.ts';
import { LineHistory } from './line-history.ts';
import { isUseLine } from './line-kind.ts';
import { describeSkipped, listCommands } from './pasted-text.ts';
import { PromptDisplay } from './prompt-display.ts';
import { prepareShellLine } from './run-line.ts';
import { ShellQuestions } from './shell-questions.ts';
import {
  arrangeWordsInColumns,
  formatClusterPrompt,
  formatHistorySearchPrompt,
  formatInlineSuggestion,
  formatShellResult,
} from './shell-view.ts';
import { listenForTerminalKeys } from './terminal-keys.ts';

const PASTE_ON = '\x1b[?2004h';
const PASTE_OFF = '\x1b[?2004l';
const MAX_PENDING_LINES = 256;

/** One command that runs on a driver of its own, through which its calls are observed. */
export interface ObservedCommand {
  readonly driver: ClusterDriver;
  onResult(command: PreparedCommand, result: CommandResult): void;
}

export interface InteractiveShellOptions extends Pick<CommandContext, 'readOnlyReason'> {
  /**
   * Screen-reader mode of the shell: no inline suggestions, and typed text is appended instead of
   * redrawing the line.
   */
  readonly spoken?: boolean;
  /** Answers a line that is not a command of the shell. Null leaves it to the shell. */
  readonly answerLine?: (line: string) => readonly string[] | null;
  /** Called before each command. */
  readonly observeCommand?: () => ObservedCommand;
  /** It has the shell's first driver open. Without it, the shell keeps its cluster. */
  readonly session?: ClusterSession;
  /** Called once `use` has opened another cluster. It says why that one is read-only, if it is. */
  readonly onSwitch?: () => Pick<CommandContext, 'readOnlyReason'>;
}

export class ShellSession {
  readonly #io: CliIo;
  readonly #color: boolean;
  readonly #session: ClusterSession | undefined;
  readonly #onSwitch: InteractiveShellOptions['onSwitch'];
  #driver: ClusterDriver;
  #stopWatching: (() => void) | undefined;
  readonly #history: LineHistory;
  #clusterContext: Pick<CommandContext, 'readOnlyReason' | 'clusterFlags'>;
  readonly #spoken: boolean;
  readonly #answerLine: InteractiveShellOptions['answerLine'];
  readonly #observeCommand: InteractiveShellOptions['observeCommand'];
  readonly #ended = Promise.withResolvers<number>();
  #line: LineEditorState = EMPTY_LINE_EDITOR_STATE;
  #running: AbortController | null = null;
  #lastFailure: LastFailure | null = null;
  #editing: Promise<EditorOutcome> | null = null;
  readonly #editor: ValueEditor = {
    open: (text, key) => this.#openEditor(text, key),
    drafts: new Map(),
  };
  #journal: Journal = [];
  readonly #output: OutputFormatSetting;
  readonly #questions: ShellQuestions;
  readonly #display = new PromptDisplay();
  #shownPrompt = '';
  /** The number of commands in the list that was last shown for the edited text. */
  #listedCount = 0;
  #open = false;
  readonly #pendingLines: string[] = [];
  /** Keys pressed while a shell command runs. They are handled after it. */
  readonly #typedAhead: LineEditorInputEvent[] = [];
  readonly #dropper = new KeyDropper((text) => this.announce(text));

  constructor(
    io: CliIo,
    globals: GlobalCliOptions,
    driver: ClusterDriver,
    historyFile: string,
    {
      spoken = false,
      answerLine,
      observeCommand,
      session,
      onSwitch,
      ...limits
    }: InteractiveShellOptions = {},
  ) {
    this.#session = session;
    this.#onSwitch = onSwitch;
    this.#clusterContext = { ...limits, clusterFlags: globals.clusterFlags };
    this.#spoken = spoken;
    this.#answerLine = answerLine;
    this.#observeCommand = observeCommand;
    this.#io = io;
    this.#color = globals.color;
    this.#output = createOutputFormatSetting(globals);
    this.#questions = new ShellQuestions((text) => this.#write(text), globals.color);
    this.#driver = driver;
    this.#history = new LineHistory(historyFile);
  }

  async run(): Promise<number> {
    const { input, out } = this.#io;
    const onResize = (): void => this.#redraw();
    const onEnd = (): void => this.#ended.resolve(0);
    const onContinue = (): void => this.#retakeTerminal();
    using interrupt = installInterruptHandler({ finishing: describeClosing(this.#driver) });
    void interrupt.interrupted.then((signal) => this.#ended.resolve(exitCodeOfSignal(signal)));
    this.#stopWatching = this.#driver.onStatus?.(() => this.#onStatus());
    const stopListening = listenForTerminalKeys(input, (key) => this.#press(key));
    input.once('end', onEnd);
    out.on?.('resize', onResize);
    process.on('SIGCONT', onContinue);
    this.#setRawMode(true);
    const ends = this.#driver.ownsNodes?.()
      ? 'stops the nodes'
      : 'heals the faults that were set here';

    this.#write(
      `${styleDimText(`help lists all commands. Ctrl-D quits and ${ends}.`, this.#color)}\n`,
    );

    this.#open = true;
    this.#flushPending();
    this.#draw();
    try {
      return await this.#ended.promise;
    } finally {
      this.#open = false;
      this.#dropper.close();
      this.#stopWatching?.();
      this.#running?.abort();
      stopListening();
      input.off('end', onEnd);
      out.off?.('resize', onResize);
      process.off('SIGCONT', onContinue);
      await this.#editing;
      this.#setRawMode(false);
      input.pause();
    }
  }

  /**
   * Prints a line above the shell's prompt. While a command runs or a question is open, the line is
   * printed afterwards.
   */
  announce(text: string): void {
    if (!this.#open || this.#running !== null || this.#questions.isOpen) {
      if (this.#pendingLines.length < MAX_PENDING_LINES) this.#pendingLines.push(text);
      return;
    }
    this.#replacePrompt(escapeForTerminal(text));
    this.#draw();
  }

  #flushPending(): void {
    for (const text of this.#pendingLines.splice(0)) {
      this.#replacePrompt(escapeForTerminal(text));
    }
  }

  /** Prints a line where the prompt began. */
  #replacePrompt(line: string): void {
    this.#write(`${this.#display.erase()}${line}\n`);
  }

  /** While the process was stopped from outside, its parent shell has used the terminal. */
  #retakeTerminal(): void {
    // After Ctrl-Z and after an editor, the code that released the terminal takes it back.
    if (!this.#io.input.isRaw) return;

    // Node skips a change to the mode that it has set last.
    this.#setRawMode(false);
    this.#setRawMode(true);
    this.#display.forget();
    this.#redraw();
  }

  #setRawMode(on: boolean): void {
    this.#io.input.setRawMode(on);
    this.#write(on ? PASTE_ON : PASTE_OFF);
  }

  #write(text: string): void {
    this.#io.out.write(text.replace(/\n/g, '\r\n'));
  }

  #press(key: LineEditorInputEvent): void {
    const name = key.type === 'key' ? key.name : '';
    if (this.#dropper.take(key)) return;
    if (this.#questions.isOpen) {
      this.#questions.press(key);
    } else if (this.#running !== null) {
      if (name === 'ctrl-c') this.#stopRunning(this.#running);
      else if (this.#typedAhead.length < MAX_UNITS) this.#typedAhead.push(key);
    } else if (name === 'ctrl-z') {
      this.#suspend();
    } else {
      this.#edit(key);
    }
  }

  #edit(key: LineEditorInputEvent): void {
    const before = this.#line;
    const { state, effect } = applyCommandInput(
      this.#acceptSuggestion(key) ?? before,
      key,
      this.#history.lines,
    );

    this.#line = state;
    if (effect === 'submit' && this.#hasUnlistedCommands()) {
      this.#listCommands();
      this.#draw();
    } else if (effect === 'submit') {
      void this.#submit();
    } else if (effect === 'complete') {
      void this.#complete();
    } else if (effect === 'explain-open-value') {
      this.announce(OPEN_VALUE_HINT);
    } else if (effect === 'cancel') {
      this.#cancel();
    } else if (effect === 'end-of-input') {
      this.#leave();
    } else {
      if (effect === 'redraw') this.#clearScreen();
      if (key.type === 'paste') this.#listCommands();
      if (!this.#echo(before.search !== null)) this.#draw();
    }
  }

  #clearScreen(): void {
    this.#display.forget();
    this.#write('\x1b[H\x1b[2J');
  }

  /** Deleting a quote turns the lines of a value into commands, which must not run unseen. */
  #hasUnlistedCommands(): boolean {
    const { length } = splitCommands(this.#line.text);
    return length > Math.max(1, this.#listedCount);
  }

  #listCommands(): void {
    this.#listedCount = splitCommands(this.#line.text).length;
    for (const row of listCommands(this.#line.text, MAX_PENDING_LINES)) {
      this.#replacePrompt(escapeForTerminal(row));
    }
  }

  /**
   * For screen readers: appends typed text without redrawing the line. False if the line must be
   * redrawn.
   */
  #echo(wasSearching: boolean): boolean {
    if (!this.#spoken || wasSearching || this.#line.search !== null) return false;
    const added = this.#display.append(this.#layOut());
    if (added !== null) this.#write(added);
    return added !== null;
  }

  /**
   * Accepts the dimmed suggestion on the right arrow or End at the end of the line; otherwise
   * returns null.
   */
  #acceptSuggestion(key: LineEditorInputEvent): LineEditorState | null {
    const { text, cursor, search } = this.#line;
    const takes = key.type === 'key' && ['right', 'ctrl-f', 'end', 'ctrl-e'].includes(key.name);
    if (!takes || this.#spoken || search !== null || cursor !== text.length) return null;
    return replaceEditorText(this.#line, text + this.#suggest(text));
  }

  #suggest(text: string): string {
    return suggestFromHistory(text, this.#history.lines, this.#history.typedHere);
  }

  #cancel(): void {
    const hint = this.#line.text === '' ? styleDimText('  Ctrl-D quits', this.#color) : '';
    this.#endLine(`^C${hint}`);
    this.#listedCount = 0;
    this.#line = clearEditorLine(this.#line);
    this.#draw();
  }

  #leave(): void {
    this.#endLine('');
    this.#ended.resolve(0);
  }

  async #submit(): Promise<void> {
    const { commands } = readCommands(this.#line.text);
    this.#listedCount = 0;
    if (commands.length === 0) this.#endLine('');
    for (const [i, { text, isEndInDoubt }] of commands.entries()) {
      this.#line = replaceEditorText(this.#line, text);
      this.#endLine('');
      this.#line = clearEditorLine(this.#line);
      this.#history.add(text);
      const word = text.trim();
      if (word === 'quit' || word === 'exit') return this.#ended.resolve(0);
      const answer = this.#answerLine?.(word) ?? null;
      if (word === 'clear') {
        this.#clearScreen();
      } else if (answer !== null) {
        this.#write(answer.map((line) => `${escapeForTerminal(line)}\n`).join(''));
      } else if (!(await this.#execute(text))) {
        const skipped = commands.slice(i + 1).filter((each) => !isComment(each.text)).length;
        if (skipped > 0) this.#write(`${describeSkipped(skipped)}\n`);
        if (commands.slice(i).some((each) => isUseLine(each.text))) {
          this.#dropper.start('failed-use', this.#typedAhead.splice(0));
        } else if (isEndInDoubt) {
          this.#dropper.start('open-value');
        }
        break;
      }
    }

    this.#line = clearEditorLine(this.#line);
    this.#flushPending();
    this.#draw();
    for (const key of this.#typedAhead.splice(0)) this.#press(key);
  }

  #stopRunning(running: AbortController): void {
    this.#typedAhead.length = 0;
    running.abort();
  }

  /** Resolves with false if the command failed, was declined or was interrupted. */
  async #execute(text: string): Promise<boolean> {
    const controller = new AbortController();
    this.#running = controller;
    try {
      const observed = this.#observeCommand?.();
      const context = {
        driver: observed?.driver ?? this.#driver,
        marked: [],
        cursor: null,
        signal: controller.signal,
        emit: (part: PartialCommandResult) => this.#write(formatLines(part, this.#color)),
        confirm: (lines: readonly string[], consequence: ActionConsequence) => {
          this.#write(lines.map((line) => `${escapeForTerminal(line)}\n`).join(''));
          return this.#confirm(consequence);
        },
        consent: (question: ActionConsequence) => this.#confirm(question),
        ...this.#clusterContext,
        clusters: this.#session?.clusters,
        clusterSwitch: this.#session && this.#createSwitch(this.#session),
        output: this.#output,
        lastFailure: this.#lastFailure,
        isInteractive: true,
        printedForms: ['lines' as const],
        journal: this.#journal,
        editor: this.#editor,
      };
      const prepared = await prepareShellLine(text, context);
      if (!prepared.ok) {
        this.#show(withFullWidthAdvice(prepared.problem, text));
        return false;
      }
      const { action, consequence, run } = prepared.command;
      const question = await prepared.command.question('prompt');
      if (question !== null && !(await this.#confirm(question))) {
        this.#write('nothing was done\n');
        return false;
      }
      if (
        action !== null &&
        isMembershipChangeAction(action) &&
        question === null &&
        consequence !== null
      ) {
        this.#write(`${escapeForTerminal(consequence.text)}\n`);
      }
      const result = await run();
      observed?.onResult(prepared.command, result);
      this.#journal = updateJournal(this.#journal, labelOfLine(text), result);
      this.#lastFailure = toLastFailure(text, result, Date.now()) ?? this.#lastFailure;
      this.#show(withFullWidthAdvice(result, text));
      return !stopsScript(result) && !controller.signal.aborted;
    } finally {
      this.#running = null;
    }
  }

  #createSwitch(session: ClusterSession): ClusterSwitch {
    return {
      describeLoss: () => describeLeaving(this.#driver, this.#editor.drafts.size),
      use: async (name, signal) => {
        const warnings = await session.use(name, signal);
        if (this.#open) this.#enterCluster(session);
        return warnings;
      },
    };
  }

  /** Drops everything that belongs to the cluster that was left. */
  #enterCluster({ driver, clusterFlags }: ClusterSession): void {
    this.#stopWatching?.();
    this.#driver = driver;
    this.#stopWatching = driver.onStatus?.(() => this.#onStatus());
    this.#clusterContext = { ...this.#onSwitch?.(), clusterFlags };
    this.#journal = [];
    this.#lastFailure = null;
    this.#editor.drafts.clear();
    this.#history.enterCluster();
  }

  #confirm(question: ActionConsequence): Promise<boolean> {
    if (this.#running?.signal.aborted) return Promise.resolve(false);
    return this.#questions.ask(question, this.#driver.status().name);
  }

  #show(result: CommandResult): void {
    this.#write(formatShellResult(result, this.#columns(), this.#color));
  }

  async #complete(): Promise<void> {
    const { text, cursor } = this.#line;
    const found = await completeCommandLine(
      text,
      cursor,
      this.#driver,
      'shell',
      this.#session?.clusters,
    );
    // The user has typed more meanwhile, so the found completions are outdated.
    if (this.#line.text !== text || this.#line.cursor !== cursor || this.#running !== null) return;

    const insert = completedWord(found, text);
    if (insert !== null) {
      const joined = text.slice(0, found.from) + insert + text.slice(found.to);
      this.#line = replaceEditorText(this.#line, joined, found.from + insert.length);
    } else if (found.candidates.length > 1) {
      this.#endLine('');
      const words = found.candidates.map((candidate) => candidate.text);
      const isPart = found.candidates.some(({ isOneOfMore }) => isOneOfMore);
      for (const row of arrangeWordsInColumns(words, this.#columns(), 8, isPart)) {
        this.#write(`${row}\n`);
      }
    } else {
      const hint = remainingArgumentsHint(text);
      if (hint !== '') {
        this.#endLine('');
        this.#write(styleDimText(`${hint}\n`, this.#color));
      }
    }

    this.#draw();
  }

  #columns(): number {
    return Math.max(20, this.#io.out.columns ?? 80);
  }

  #onStatus(): void {
    if (this.#prompt() !== this.#shownPrompt) this.#redraw();
  }

  #redraw(): void {
    // The shell's prompt is not redrawn in screen-reader mode: each new prompt would be read aloud.
    if (!this.#spoken && this.#running === null && !this.#questions.isOpen) this.#draw();
  }

  #prompt(): string {
    return this.#line.search === null
      ? formatClusterPrompt(this.#driver.status())
      : formatHistorySearchPrompt(this.#line.search);
  }

  #layOut(): CommandLayout {
    const { text, cursor } = this.#line;
    // The cursor cannot return to a row that has left the screen.
    const maxRows = Math.max(1, (this.#io.out.rows || 24) - 1);
    const wrapping = { prompt: this.#shownPrompt, text, width: this.#columns() };
    return layOutEditedCommand(wrapping, cursor, maxRows);
  }

  #draw(): void {
    this.#shownPrompt = this.#prompt();
    const { text, cursor, search } = this.#line;
    const layout = this.#layOut();
    const { lead = '', text: lastText = '' } = layout.rows.at(-1) ?? {};
    const offers = !this.#spoken && search === null && cursor === text.length;
    const suggestion = offers
      ? formatInlineSuggestion(
          text,
          this.#suggest(text),
          text.includes('\n') ? '' : remainingArgumentsHint(text),
          this.#columns() - measureTextWidth(lead + lastText) - 1,
        )
      : '';

    this.#write(this.#display.draw(layout, styleDimText(suggestion, this.#color)));
  }

  /**
   * Prints the command without its inline suggestion, and moves the cursor to the next line. The
   * terminal wraps its lines, so that they can be copied whole.
   */
  #endLine(mark: string): void {
    const wrapping = { prompt: this.#prompt(), text: this.#line.text, width: this.#columns() };
    const rows = layOutEnteredCommand(wrapping).map(
      ({ lead, text }, i) => (i > 0 && lead !== '' ? '\n' : '') + lead + text,
    );
    this.#replacePrompt(rows.join('') + mark);
  }

  async #openEditor(text: string, key: string): Promise<EditorOutcome> {
    this.#setRawMode(false);
    this.#io.input.pause();
    this.#editing = editInExternalEditor(text, this.#io.env, this.#running?.signal, key);
    const outcome = await this.#editing;
    if (!this.#open) return outcome;
    this.#setRawMode(true);
    this.#io.input.resume();
    return outcome;
  }

  #suspend(): void {
    this.#endLine('');
    this.#setRawMode(false);
    void suspendProcessGroup().then((wasStopped) => {
      this.#setRawMode(true);
      if (!wasStopped) {
        this.#replacePrompt(styleDimText(NO_PARENT_SHELL_MESSAGE, this.#color));
      }
      this.#draw();
    });
  }
}
