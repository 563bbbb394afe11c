/** Finds the line of the user's code that has made a call. */
import { isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** A captured stack. It is formatted only when it is read. */
export interface Site {
  readonly stack?: string | undefined;
}

/** The stack begins at the caller of `callee`. */
export function captureSite(callee: (...args: never[]) => unknown): Site {
  const site = {};
  Error.captureStackTrace(site, callee);
  return site;
}

const FRAME = /^\s+at (?:.* \(|async )?(.+?):(\d+):\d+\)?$/;
const OWN_FILE = /^node:|[\\/](?:src[\\/]lab[\\/]explore|dist[\\/]lib)[\\/]/;

const knownLines = new WeakMap<Site, string>();

/** For example `queue.js:19`. A frame in the user's own files is preferred to one in a package. Empty if there is none. */
export function sourceLineOf(site: Site | null): string {
  if (site === null) return '';
  const line = knownLines.get(site) ?? findSourceLine(site.stack ?? '');
  knownLines.set(site, line);
  return line;
}

function findSourceLine(stack: string): string {
  const frames = stack.split('\n').flatMap((text) => {
    const [, file, line] = FRAME.exec(text) ?? [];
    return file === undefined || OWN_FILE.test(file) ? [] : [{ file, line }];
  });
  const frame = frames.find(({ file }) => !file.includes('node_modules')) ?? frames[0];
  if (frame === undefined) return '';
  const path = frame.file.startsWith('file:') ? fileURLToPath(frame.file) : frame.file;
  return `${isAbsolute(path) ? relative(process.cwd(), path) : path}:${frame.line}`;
}
