/**
 * Maps texts between two wordings: the one on screen, and that of release 0.1.0, which `--json` keeps because scripts compare it.
 * Nodes report election reasons in the released wording, too.
 */
import {
  SCREEN_AND_JSON_ELECTION_REASONS,
  SCREEN_AND_JSON_EVENTS,
  SCREEN_AND_JSON_EXPLANATIONS,
  SCREEN_AND_JSON_LESSON_SUMMARIES,
  SCREEN_AND_JSON_REFUSALS,
  SCREEN_AND_JSON_RESULTS,
  SCREEN_AND_JSON_VOTE_REFUSALS,
  type ScreenAndJsonWording,
} from './wording-pairs.ts';

interface CompiledPattern {
  readonly pattern: RegExp;
  readonly numbers: readonly string[];
  readonly target: string;
}

type Wording = 'screen' | 'released';

/**
 * Pattern for a variable part of an event's text or reason. It excludes brackets, because they enclose the reason of an event.
 */
const SHORT = '([^()]*?)';
const LONG = '(.*?)';

function compile(pairs: readonly ScreenAndJsonWording[], from: Wording, part: string): readonly CompiledPattern[] {
  return pairs.map(([screen, released]) => {
    const [source, target] = from === 'screen' ? [screen, released] : [released, screen];
    const numbers: string[] = [];
    const pattern = source.replace(/[.*+?^$()|[\]\\]|\{~?(\d)\}/g, (found, number: string | undefined) => {
      if (number === undefined) return `\\${found}`;
      if (numbers.includes(number)) return `\\${numbers.indexOf(number) + 1}`;
      numbers.push(number);
      return part;
    });
    return { pattern: new RegExp(`^${pattern}$`, 's'), numbers, target };
  });
}

const reasonsToScreen = compile(SCREEN_AND_JSON_ELECTION_REASONS, 'released', SHORT);
const allToReleased = [
  ...compile([...SCREEN_AND_JSON_ELECTION_REASONS, ...SCREEN_AND_JSON_EVENTS], 'screen', SHORT),
  ...compile(
    [
      ...SCREEN_AND_JSON_VOTE_REFUSALS,
      ...SCREEN_AND_JSON_EXPLANATIONS,
      ...SCREEN_AND_JSON_REFUSALS,
      ...SCREEN_AND_JSON_RESULTS,
      ...SCREEN_AND_JSON_LESSON_SUMMARIES,
    ],
    'screen',
    LONG,
  ),
];

/** Translates the reason of an election or a role change from the wording that nodes report to the wording on the screen. */
export const formatElectionReasonForScreen = (reason: string): string => translate(reason, reasonsToScreen) ?? reason;

/** Translates a text on the screen to the wording that `--json` uses; any other text stays unchanged. */
export function toLegacyJsonWording(text: string): string {
  const whole = translate(text, allToReleased);
  if (whole !== null) return whole;
  // Splits the text of an event from its reason, which is in brackets at the end. Each is translated separately.
  const [, event, reason] = /^(.*?) \((.*)\)$/s.exec(text) ?? [];
  if (event === undefined || reason === undefined) return text;
  return `${translate(event, allToReleased) ?? event} (${translate(reason, allToReleased) ?? reason})`;
}

function translate(text: string, patterns: readonly CompiledPattern[]): string | null {
  for (const { pattern, numbers, target } of patterns) {
    const found = pattern.exec(text);
    if (found === null) continue;
    return target.replace(/\{(~?)(\d)\}/g, (_, inner: string, number: string) => {
      const part = found[numbers.indexOf(number) + 1] ?? '';
      return inner === '' ? part : partToReleased(part);
    });
  }
  return null;
}

/** Translates a part of a sentence to the wording of release 0.1.0. The name of a node may precede the text of its event. */
function partToReleased(text: string): string {
  const whole = toLegacyJsonWording(text);
  const [, node, event] = /^(\S+) (.*)$/s.exec(text) ?? [];
  return whole !== text || node === undefined || event === undefined ? whole : `${node} ${toLegacyJsonWording(event)}`;
}
