/** The measured parts of bench/results.md. Each stands between two comments that name its section. */

/** Returns the page with `text` in place of the section's part. Throws if the page has no such part. */
export function replaceSection(page: string, name: string, text: string): string {
  const [begin, end] = [`<!-- measured: ${name} -->\n`, `<!-- end: ${name} -->`];
  const [from, to] = [page.indexOf(begin), page.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`The page lacks the lines ${begin.trim()} and ${end}.`);
  return `${page.slice(0, from)}${begin}${text}\n\n${page.slice(to)}`;
}
