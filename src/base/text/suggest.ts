/** Suggests the command or name that a user probably meant when a typed word is unknown. */
import editDistance from 'damerau-levenshtein';

/** Longer input is not a misspelt name, and comparing it takes time. */
const MAX_COMPARED_CHARACTERS = 64;

/** Nearest first. Words that start with the typed text count as near. */
export function suggestSimilarWords(
  typed: string,
  known: readonly string[],
  max = 3,
): readonly string[] {
  const wanted = typed.toLowerCase();
  if (wanted.length === 0 || wanted.length > MAX_COMPARED_CHARACTERS) return [];

  // With more edits, unrelated words match: `scale` is two edits from `stall`, and `destroy` three
  // from `history`.
  const allowed = Math.min(3, Math.ceil(wanted.length / 5));
  return [...new Set(known)]
    .map((word) => ({
      word,
      distance: word.startsWith(wanted) ? 0.5 : editDistance(wanted, word.toLowerCase()).steps,
    }))
    .filter(
      ({ word, distance }) =>
        distance <= allowed && 2 * distance < Math.max(word.length, wanted.length),
    )
    .sort((a, b) => a.distance - b.distance || a.word.localeCompare(b.word, 'en'))
    .slice(0, max)
    .map(({ word }) => word);
}

/**
 * `did you mean put or get?`, or null if no known word is similar. `before` is put in front of each
 * word.
 */
export function didYouMean(typed: string, known: readonly string[], before = ''): string | null {
  const near = suggestSimilarWords(typed, known).map((word) => before + word);
  return near.length === 0 ? null : `did you mean ${near.join(' or ')}?`;
}
