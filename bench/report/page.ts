/**
 * The measured parts of bench/results.md. Each stands between two comments that name its section.
 */

function boundsOf(page: string, name: string): readonly [from: number, to: number] {
  const begin = `<!-- measured: ${name} -->\n`;
  const end = `<!-- end: ${name} -->`;
  const from = page.indexOf(begin);
  const to = page.indexOf(end);
  if (from < 0 || to < from) {
    throw new Error(`The page lacks the lines ${begin.trim()} and ${end}.`);
  }
  return [from + begin.length, to];
}

export const readSection = (page: string, name: string): string =>
  page.slice(...boundsOf(page, name));

/**
 * Returns the page with `text` in place of the section's part. Throws if the page has no such part.
 */
export function replaceSection(page: string, name: string, text: string): string {
  const [from, to] = boundsOf(page, name);
  return `${page.slice(0, from)}${text}\n\n${page.slice(to)}`;
}
