/** Finds the lines of the user's code that have made a call. */
import { isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A captured stack. It is formatted only when it is read. */
export interface Site {
  readonly stack?: string | undefined;
}

/**
 * Reaches through the helpers, packages and frames of Node between a call and the code that wants
 * it.
 */
const STACK_FRAMES = 40;

/** The stack begins at the caller of `callee`. */
export function captureSite(callee: (...args: never[]) => unknown): Site {
  const site = {};
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = STACK_FRAMES;
  Error.captureStackTrace(site, callee);
  Error.stackTraceLimit = stackTraceLimit;
  return site;
}

const FRAME = /^\s+at (?:.* \(|async )?(.+?):(\d+):\d+\)?$/;
const OWN_FILE = /[\\/](?:src[\\/]lab[\\/]explore|dist[\\/]lib)[\\/]/;

interface Frame {
  readonly file: string;
  readonly line: string | undefined;
}

const knownLines = new WeakMap<Site, readonly string[]>();

/**
 * For example `queue.js:19`. A frame in the user's own files is preferred to one in a package.
 * Empty if there is none.
 */
export function sourceLineOf(site: Site | null): string {
  return site === null ? '' : (sourceLinesOf(site)[0] ?? '');
}

/**
 * That line, and then its callers in the same program. Each line appears once, so a recursion does
 * not make ever new lists.
 */
export function sourceLinesOf(site: Site): readonly string[] {
  const lines = knownLines.get(site) ?? [
    ...new Set(findUserFrames(site.stack ?? '').map(formatFrame)),
  ];
  knownLines.set(site, lines);
  return lines;
}

function findUserFrames(stack: string): readonly Frame[] {
  const frames = stack.split('\n').flatMap((text) => {
    const [, file, line] = FRAME.exec(text) ?? [];
    return file === undefined || file.startsWith('node:') ? [] : [{ file, line }];
  });
  const isOwn = ({ file }: Frame): boolean => OWN_FILE.test(file);
  const isUsers = (frame: Frame): boolean => !isOwn(frame) && !frame.file.includes('node_modules');
  const first = frames.findIndex(isUsers);
  if (first < 0) return frames.filter((frame) => !isOwn(frame)).slice(0, 1);
  // The frames below those of `explore` belong to the code that has started the program.
  const end = frames.findIndex((frame, at) => at > first && isOwn(frame));
  return frames.slice(first, end < 0 ? undefined : end).filter(isUsers);
}

function formatFrame({ file, line }: Frame): string {
  const path = file.startsWith('file:') ? fileURLToPath(file) : file;
  return `${isAbsolute(path) ? relative(process.cwd(), path) : path}:${line}`;
}
