/**
 * Detects whether a terminal has a dark or a light background, so that texts are readable on it.
 */
import type { Background } from '../drawing/theme.ts';

/** Requests the background colour (OSC 11). Terminals without support do not reply. */
export const BACKGROUND_QUERY = '\x1b]11;?\x1b\\';

/** Parses the terminal's reply, such as `]11;rgb:ffff/ffff/ffff`; null for other replies. */
export function parseBackgroundReply(reply: string): Background | null {
  const match = /^\]11;rgba?:([\da-f]{1,4})\/([\da-f]{1,4})\/([\da-f]{1,4})/iu.exec(reply);
  if (match === null) return null;
  const [red = 0, green = 0, blue = 0] = match
    .slice(1)
    .map((part) => Number.parseInt(part, 16) / (16 ** part.length - 1));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.5 ? 'light' : 'dark';
}

/**
 * Reads the background from COLORFGBG, which some terminals set (`0;15`: black on white). Default:
 * dark.
 */
export function backgroundFromEnv(env: NodeJS.ProcessEnv): Background {
  const colour = env['COLORFGBG']?.split(';').at(-1);
  return colour === '7' || colour === '15' ? 'light' : 'dark';
}
