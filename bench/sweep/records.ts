/** The keys and values of the sweep. They depend only on their position, so all runs get the same. */

const WORDS = ['amber', 'harbor', 'signal', 'walnut', 'copper', 'meadow', 'lantern'];
const SENTENCES = [
  '领导者把日志复制到多数节点。',
  '客户端在超时之后重试。',
  '快照取代了较早的日志。',
];

const wordAt = (at: number): string => WORDS[at % WORDS.length] ?? '';

function documentAt(at: number): string {
  const items = [1, 2, 3].map((item) => ({ sku: `${wordAt(at + item)}-${at}`, count: item }));
  return JSON.stringify({ id: at, customer: `${wordAt(at)}@example.org`, items }, null, 2);
}

export const VALUE_KINDS = {
  short: (at: number): string => `${wordAt(at)} ${at}`,
  documents: documentAt,
  chinese: (at: number): string => `${SENTENCES[at % SENTENCES.length]?.repeat(4)}${at}`,
} as const;

export type ValueKind = keyof typeof VALUE_KINDS;

/** The keys have no prefix, and lie in a hundred folders. */
export function recordsOf(kind: ValueKind, count: number): { key: string; value: string }[] {
  return Array.from({ length: count }, (_, at) => ({
    key: `${at % 100}/${at}`,
    value: VALUE_KINDS[kind](at),
  }));
}
