/**
 * Shortens names that are shown together, so that they stay distinct. Members of etcd are often
 * named after long hosts.
 */

/**
 * Keeps the part in which the names differ, and marks what is cut with `ellipsis`. Names that fit
 * stay as they are.
 */
export function shortenName(
  name: string,
  names: readonly string[],
  maxLength: number,
  ellipsis: string,
): string {
  const longest = Math.max(name.length, ...names.map((each) => each.length));
  if (longest <= maxLength) return name;

  const room = Math.max(1, maxLength - ellipsis.length);
  const tail = (text: string): string =>
    text.length <= maxLength ? text : ellipsis + text.slice(-room);
  const head = (text: string): string =>
    text.length <= maxLength ? text : text.slice(0, room) + ellipsis;
  const middles = Array.from({ length: longest }, (_, from) => (text: string): string => {
    if (text.length <= maxLength) return text;
    return ellipsis + text.slice(from, from + Math.max(1, room - ellipsis.length)) + ellipsis;
  });

  const cut =
    [tail, head, ...middles].find((each) => new Set(names.map(each)).size === names.length) ?? tail;
  return cut(name);
}
