/** Prepares source code for the tests that search it with patterns. */

export function withoutComments(text: string): string {
  return text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '');
}

/**
 * Joins each indented line to the line before it, so that a pattern matches wherever the formatter
 * has wrapped the code. Top-level declarations still begin a line.
 */
export function joinWrappedLines(code: string): string {
  return code.replace(/(?<=[([])\n +|\n +(?=\??\.[\w#])/g, '').replace(/\n +/g, ' ');
}
