/**
 * Reads the examples of a page, and compares output with what the page shows. CONTRIBUTING.md
 * describes the notation.
 */

export interface ExampleFile {
  readonly name: string;
  readonly text: string;
}

export interface ExampleCommand {
  readonly line: string;
  readonly exitCode: number;
  readonly output: readonly string[];
  readonly numbersVary: boolean;
  readonly orderVaries: boolean;
}

/** Commands that the page does not show. They must succeed, and may print anything. */
export interface Setup {
  /**
   * The beginning of the first command after the previous setup that needs them, or null for the
   * end of the page.
   */
  readonly before: string | null;
  readonly lines: readonly string[];
}

type Example = ExampleFile | ExampleCommand;

/**
 * A row of a table of keys: what the reader types, and the texts that then appear on the screen.
 */
export interface TourStep {
  readonly inputs: readonly string[];
  readonly texts: readonly string[];
}

const BLOCK =
  /^(?: *<!-- (numbers vary|numbers and order vary) -->\n)?( *)```(\w*)(?: title="([^"]+)")?\n(.*?)^\2```$/gms;
const NUMBER = String.raw`\d+(?:[.,]\d+)*(?: ?m?s\b)?`;

/** The files and commands of a page, in its order. */
export function parseExamples(page: string): readonly Example[] {
  return [...page.matchAll(BLOCK)].flatMap(
    ([, varies, indent = '', language, name, body = '']): Example[] => {
      const text = body.replace(new RegExp(`^${indent}`, 'gm'), '');
      if (name !== undefined) return [{ name, text }];
      if (language !== 'console') return [];

      const [before, ...commands] = text.split(/^\$ /m);
      if (before !== '') throw new Error(`A console block must begin with "$ ":\n${text}`);

      return commands.map((command) => {
        const [line = '', ...output] = command.trimEnd().split(/(?<!\\)\n/);
        const exitCode = Number(/# exit code (\d+)$/.exec(line)?.[1] ?? 0);
        return {
          line,
          exitCode,
          output,
          numbersVary: varies !== undefined,
          orderVaries: varies === 'numbers and order vary',
        };
      });
    },
  );
}

export function insertSetups(
  examples: readonly Example[],
  setups: readonly Setup[] = [],
): readonly Example[] {
  const remaining = [...examples];
  const merged = setups.flatMap(({ before, lines }) => {
    const at =
      before === null
        ? remaining.length
        : remaining.findIndex((each) => 'line' in each && each.line.startsWith(before));
    if (at === -1) {
      throw new Error(`No command begins with "${before}". Update test/docs/setups.ts.`);
    }

    const commands = lines.map((line) => ({
      line,
      exitCode: 0,
      output: ['…'],
      numbersVary: false,
      orderVaries: false,
    }));

    return remaining.splice(0, at + 1).toSpliced(at, 0, ...commands);
  });

  return [...merged, ...remaining];
}

/**
 * Splits a page at its `sh` blocks, whose commands show no output. A part is the lines of such a
 * block, or the text between two.
 */
export function splitAtShellBlocks(page: string): readonly (string | readonly string[])[] {
  const linesOf = (block: string): readonly string[] =>
    block
      .trim()
      .split('\n')
      .map((line) => line.replace(/ +# .*/, '').trim());
  return page
    .split(/^ *```(?:sh|bash|shell)\n(.*?)^ *```$/ms)
    .map((part, at) => (at % 2 === 1 ? linesOf(part) : part));
}

export function parseTours(page: string): readonly (readonly TourStep[])[] {
  const codeIn = (cell = ''): readonly string[] =>
    [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
  return [...page.matchAll(/^<!-- tour -->\n.*\n.*\n((?:\|.*\n)+)/gm)].map(([, rows = '']) =>
    rows
      .trimEnd()
      .split('\n')
      .map((row) => row.split('|'))
      .map(([, typed, seen]) => ({ inputs: codeIn(typed), texts: codeIn(seen) })),
  );
}

const squeeze = (line: string): string => line.trim().replace(/\s+/g, ' ');

export function linePattern(shown: string, numbersVary: boolean): string {
  const tokens = new RegExp(`${NUMBER}|.`, 'gu');
  return squeeze(shown).replace(tokens, (token) => {
    if (token === '…') return '.*';
    return numbersVary && /^\d/.test(token) ? NUMBER : token.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  });
}

export function isAsShown(
  printed: string,
  { output, numbersVary, orderVaries }: ExampleCommand,
): boolean {
  const lines = printed.trim() === '' ? [] : printed.trimEnd().split('\n').map(squeeze);
  if (!orderVaries) {
    const patterns = output.map((shown) =>
      shown === '…' ? '(?:.*\n)*' : `${linePattern(shown, numbersVary)}\n`,
    );
    return new RegExp(`^${patterns.join('')}$`).test(lines.map((line) => `${line}\n`).join(''));
  }

  for (const shown of output) {
    const at = lines.findIndex((line) =>
      new RegExp(`^${linePattern(shown, numbersVary)}$`).test(line),
    );
    if (at === -1) return false;
    lines.splice(at, 1);
  }

  return lines.length === 0;
}
