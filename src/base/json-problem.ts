/**
 * Finds the first syntax error in a JSON text. The errors of JSON.parse do not always name a
 * position.
 */
export interface JsonSyntaxProblem {
  readonly line: number;
  readonly problem: string;
}

/**
 * Matches the next JSON token (a string, another plain value or a punctuation mark) with the
 * whitespace before it.
 */
const TOKEN =
  /([ \t\r\n]*)(?:("(?:[^"\\\p{Cc}]|\u007f|[\u0080-\u009f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*")|(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)|([{}[\],:]))/uy;
const SHOWN_CHARACTERS = 20;
const CLOSING = { '{': '}', '[': ']' } as const;

type Bracket = keyof typeof CLOSING;
type Expected = 'value' | 'first value' | 'name' | 'first name' | 'colon' | 'comma';

export function findJsonSyntaxProblem(text: string): JsonSyntaxProblem | null {
  const open: Bracket[] = [];
  let expected: Expected | null = 'value';
  let commaAt: number | null = null;
  let at = 0;
  while (expected !== null) {
    TOKEN.lastIndex = at;
    const [matched, blanks = '', string, plain, mark] = TOKEN.exec(text) ?? [];
    if (matched === undefined) break;
    expected = expectedAfter(expected, string !== undefined ? 'string' : (mark ?? 'plain'), open);
    if (expected === null && commaAt !== null && plain === undefined && string === undefined) {
      return { line: lineOf(text, commaAt), problem: 'extra comma' };
    }
    at += expected === null ? blanks.length : matched.length;
    commaAt = mark === ',' ? at - 1 : null;
  }

  const rest = text.slice(at).trimStart();
  if (rest !== '') {
    return {
      line: lineOf(text, text.length - rest.length),
      problem: `unexpected ${excerpt(rest)}`,
    };
  }

  return expected === 'comma' && open.length === 0
    ? null
    : { line: lineOf(text, at), problem: 'unexpected end of the text' };
}

/**
 * Returns which kind of JSON token may follow `token`; null if `token` itself is not allowed at
 * this position. `open` holds the enclosing brackets.
 */
function expectedAfter(expected: Expected, token: string, open: Bracket[]): Expected | null {
  const around = open.at(-1);
  const mayClose = expected === 'comma' || expected === 'first name' || expected === 'first value';
  if (mayClose && around !== undefined && token === CLOSING[around]) {
    open.pop();
    return 'comma';
  }

  switch (expected) {
    case 'first value':
    case 'value':
      return beginValue(token, open);
    case 'first name':
    case 'name':
      return token === 'string' ? 'colon' : null;
    case 'colon':
      return token === ':' ? 'value' : null;
    case 'comma':
      if (token !== ',' || around === undefined) return null;
      return around === '{' ? 'name' : 'value';
  }
}

function beginValue(token: string, open: Bracket[]): Expected | null {
  if (token === 'string' || token === 'plain') return 'comma';
  if (token !== '{' && token !== '[') return null;
  open.push(token);
  return token === '{' ? 'first name' : 'first value';
}

const lineOf = (text: string, at: number): number => text.slice(0, at).split('\n').length;

const excerpt = (rest: string): string =>
  (rest.split('\n', 1)[0] ?? '').trimEnd().slice(0, SHOWN_CHARACTERS);
