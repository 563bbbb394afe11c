import { MAX_RECORD_LENGTH } from './items.ts';

/** The name of an object's member, and the JSON text of its value. */
export function splitMember(
  text: string,
): { readonly name: string; readonly source: string } | null {
  const start = text.indexOf('"');
  if (start < 0 || text.slice(0, start).trim() !== '') return null;

  let end = start + 1;
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
  const colon = text.indexOf(':', end);
  if (colon < 0 || text.slice(end + 1, colon).trim() !== '') return null;

  try {
    return {
      name: String(JSON.parse(text.slice(start, end + 1))),
      source: text.slice(colon + 1).trim(),
    };
  } catch {
    return null;
  }
}

/**
 * A `member` of an object, an `element` of an array, or a `problem`, after which nothing is
 * returned.
 */
export interface Part {
  readonly type: 'member' | 'element' | 'problem';
  readonly text: string;
  readonly line: number;
  /** Of a problem: the key of the unfinished record, if its beginning shows it. */
  readonly key?: string | undefined;
}

export interface SplitOptions {
  /** A member of the outer object whose array is split too. */
  readonly inner?: string | null;
  /** The input is a sequence of objects, which are returned as elements. */
  readonly isSequence?: boolean;
  readonly maxPartLength?: number;
}

/** The key of a record that cannot be parsed, for messages. */
export const guessKey = (text: string): string | undefined =>
  /"key"\s*:\s*"([^"]*)"/.exec(text.slice(0, MAX_NAME_LENGTH))?.[1];

export const JSON_COMMENT =
  'a comment begins here, and JSON has none: remove the comments from the file';

const SLASH = 0x2f;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const MAX_NAME_LENGTH = 2_048;

/**
 * Splits a document into the members of its outer object or array without parsing them, so it may
 * have any size.
 */
export class JsonSplitter {
  readonly #inner: string | null;
  readonly #isSequence: boolean;
  readonly #maxPartLength: number;
  #previous = 0;
  #line = 1;
  /**
   * The objects and arrays around the current position, from the outermost to the one that is being
   * split.
   */
  #containers: ('{' | '[')[] = [];
  #closed = false;
  #failed = false;
  #depth = 0;
  #inString = false;
  #escaped = false;
  #text = '';
  /**
   * Line number at which the current member of the JSON document starts; null before its first
   * character.
   */
  #startedAt: number | null = null;

  constructor({
    inner = null,
    isSequence = false,
    maxPartLength = MAX_RECORD_LENGTH,
  }: SplitOptions = {}) {
    this.#inner = inner;
    this.#isSequence = isSequence;
    this.#maxPartLength = maxPartLength;
    if (isSequence) this.#stepAround('[', []);
  }

  push(text: string): readonly Part[] {
    const members: Part[] = [];
    let from = 0;
    for (let at = 0; at < text.length && !this.#failed; at += 1) {
      const code = text.charCodeAt(at);
      if (this.#inString) this.#stepString(code, members);
      else if (this.#stepOutside(text.charAt(at), members, text, from, at)) from = at + 1;
      if (code === CARRIAGE_RETURN || (code === LINE_FEED && this.#previous !== CARRIAGE_RETURN)) {
        this.#line += 1;
      }
      this.#previous = code;
    }

    if (!this.#failed) this.#append(text.slice(from), members);
    return members;
  }

  end(): readonly Part[] {
    if (this.#failed || this.#closed || (this.#isSequence && this.#startedAt === null)) return [];
    return [
      this.#problem(
        this.#containers.length === 0
          ? 'the file is empty'
          : 'the file ends in the middle of a JSON document',
      ),
    ];
  }

  #stepString(code: number, members: Part[]): void {
    if (this.#escaped) {
      this.#escaped = false;
    } else if (code === BACKSLASH) {
      this.#escaped = true;
    } else if (code === QUOTE) {
      this.#inString = false;
    } else if (code === LINE_FEED || code === CARRIAGE_RETURN) {
      this.#fail('a JSON string does not end on its line: a quote is missing', members);
    }
  }

  /**
   * Processes a character of the JSON document outside of strings. True if the character ends the
   * text collected so far.
   */
  #stepOutside(
    character: string,
    members: Part[],
    text: string,
    from: number,
    at: number,
  ): boolean {
    if (this.#beginsComment(character)) {
      this.#fail(JSON_COMMENT, members);
      return true;
    }
    if (this.#containers.length === 0 || this.#closed) return this.#stepAround(character, members);
    if (this.#startedAt === null && character > ' ') this.#startedAt = this.#line;
    if (character === '"') this.#inString = true;
    const opens = character === '{' || character === '[';
    const closes = character === '}' || character === ']';
    if (character === '[' && this.#depth === 1 && this.#opensInner(text.slice(from, at))) {
      return true;
    }
    if (opens) this.#depth += 1;
    if (closes) this.#depth -= 1;
    return (closes || character === ',') && this.#stepEnd(character, members, text.slice(from, at));
  }

  /** Within a document, a single slash spoils only its own part. */
  #beginsComment(character: string): boolean {
    if (this.#containers.length === 0) return character === '/';
    return this.#previous === SLASH && (character === '/' || character === '*');
  }

  /** Finishes the current part if this comma or closing bracket ends it. */
  #stepEnd(character: string, members: Part[], pending: string): boolean {
    const closes = character !== ',';
    if (this.#isSequence && closes && this.#depth === 1) {
      this.#append(pending + character, members);
      this.#finishMember(false, members);
      return true;
    }

    const base = this.#containers.length;
    if (!(character === ',' && this.#depth === base) && !(closes && this.#depth < base)) {
      return false;
    }

    const container = this.#containers.at(-1);
    if (closes && (character === ']') !== (container === '[')) {
      this.#fail(`${container} is closed by ${character}`, members);
      return true;
    }

    this.#append(pending, members);
    this.#finishMember(closes, members);
    if (closes) this.#containers.pop();
    this.#closed = this.#containers.length === 0;
    return true;
  }

  #opensInner(pending: string): boolean {
    if (this.#inner === null || this.#text.length + pending.length > MAX_NAME_LENGTH) return false;
    if (splitMember(`${this.#text}${pending}`)?.name !== this.#inner) return false;
    this.#text = '';
    this.#startedAt = null;
    this.#containers.push('[');
    this.#depth = 2;
    return true;
  }

  #stepAround(character: string, members: Part[]): boolean {
    if (/\s/.test(character)) return true;
    if (!this.#closed && (character === '{' || character === '[')) {
      this.#containers = [character];
      this.#depth = 1;
      return true;
    }

    this.#fail(
      this.#closed
        ? 'something follows the end of the JSON document'
        : 'neither an object nor an array',
      members,
    );

    return true;
  }

  #append(text: string, members: Part[]): void {
    this.#text += text;
    if (this.#text.length > this.#maxPartLength) this.#fail('a member is too long', members);
  }

  #finishMember(isLast: boolean, members: Part[]): void {
    const text = this.#text;
    const line = this.#startedAt ?? this.#line;
    this.#text = '';
    this.#startedAt = null;
    if (this.#failed || (isLast && text.trim() === '')) return;
    members.push({ type: this.#containers.at(-1) === '[' ? 'element' : 'member', text, line });
  }

  #fail(text: string, members: Part[]): void {
    members.push(this.#problem(text));
    this.#failed = true;
  }

  #problem(text: string): Part {
    const key =
      this.#containers.at(-1) === '{' ? splitMember(this.#text)?.name : guessKey(this.#text);
    return { type: 'problem', text, line: this.#line, key };
  }
}
