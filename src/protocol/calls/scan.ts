/**
 * Limits the nesting and token count of a received JSON text before JSON.parse. Parsing 1 MB of
 * `{}` takes 70 ms, and 2 MB of `[` takes 270 ms. A value nested thousands of levels deep cannot be
 * serialized again.
 */

export interface JsonComplexityLimits {
  readonly depth: number;
  /**
   * Maximum number of tokens in a received JSON text: brackets, braces, commas, colons and strings.
   */
  readonly tokens: number;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/**
 * Checks nesting and token count, and returns what is wrong, or null. A text that passes may still
 * be invalid JSON.
 */
export function findJsonComplexityProblem(
  text: string,
  bounds: JsonComplexityLimits,
): 'too-deep' | 'too-many-tokens' | 'unbalanced' | null {
  let depth = 0;
  let tokens = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit === QUOTE) {
      at = closingQuote(text, at + 1);
      if (at < 0) return 'unbalanced';
      tokens += 1;
    } else if (unit === OPEN_BRACE || unit === OPEN_BRACKET) {
      depth += 1;
      tokens += 1;
      if (depth > bounds.depth) return 'too-deep';
    } else if (unit === CLOSE_BRACE || unit === CLOSE_BRACKET) {
      depth -= 1;
      tokens += 1;
      if (depth < 0) return 'unbalanced';
    } else if (unit === COMMA || unit === COLON) {
      tokens += 1;
    }
    if (tokens > bounds.tokens) return 'too-many-tokens';
  }

  return depth === 0 ? null : 'unbalanced';
}

/**
 * Uses `indexOf`, since strings are most of a frame and a loop over their characters would be slow.
 */
function closingQuote(text: string, from: number): number {
  let at = text.indexOf('"', from);
  while (at > 0 && text.charCodeAt(at - 1) === BACKSLASH) {
    let backslashes = 1;
    while (at - 1 - backslashes >= from && text.charCodeAt(at - 1 - backslashes) === BACKSLASH) {
      backslashes += 1;
    }
    if (backslashes % 2 === 0) return at;
    at = text.indexOf('"', at + 1);
  }
  return at;
}
