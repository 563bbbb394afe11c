/** Asks at the shell's prompt whether a command may continue. */

import stringWidth from 'string-width';
import { escapeForTerminal } from '../base/safe.ts';
import { formatQuestion } from '../commands/terminal/ask.ts';
import { formatLines } from '../commands/terminal/print.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import { editAtEnd, type LineEditorInputEvent } from './line-editor.ts';

/** The shell passes every key to `press` while a question is open. */
export class ShellQuestions {
  readonly #write: (text: string) => void;
  readonly #color: boolean;
  #onKey: ((key: LineEditorInputEvent) => void) | null = null;

  constructor(write: (text: string) => void, color: boolean) {
    this.#write = write;
    this.#color = color;
  }

  get isOpen(): boolean {
    return this.#onKey !== null;
  }

  press(key: LineEditorInputEvent): void {
    this.#onKey?.(key);
  }

  /** An irreversible command needs `clusterName` as its answer. */
  ask(question: ActionConsequence, clusterName: string): Promise<boolean> {
    const { level, details = [], changes = [] } = question;
    this.#write(formatLines({ lines: changes, showsChanges: true }, this.#color));
    for (const line of details) this.#write(`${escapeForTerminal(line)}\n`);
    this.#write(escapeForTerminal(formatQuestion(question, clusterName)));
    return level === 2 ? this.#readName(clusterName) : this.#readYesOrNo();
  }

  #readYesOrNo(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#onKey = (key) => {
        this.#onKey = null;
        const yes = key.type === 'text' && /^y/i.test(key.text);
        this.#write(yes ? 'y\n' : 'n\n');
        resolve(yes);
      };
    });
  }

  #readName(name: string): Promise<boolean> {
    let typed = '';
    return new Promise((resolve) => {
      this.#onKey = (key) => {
        const edited = editAtEnd(typed, key);
        if (edited !== null) {
          const added = edited.slice(typed.length);
          const deleted = typed.slice(edited.length);
          typed = edited;
          return this.#write(
            '\b \b'.repeat(stringWidth(escapeForTerminal(deleted))) + escapeForTerminal(added),
          );
        }

        this.#onKey = null;
        this.#write('\n');
        resolve(key.type === 'key' && key.name === 'enter' && typed === name);
      };
    });
  }
}
