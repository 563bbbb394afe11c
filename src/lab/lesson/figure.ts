/**
 * A drawing for a lesson: rows of text spans, each with a style. Except for Chinese words it is
 * ASCII, so that every terminal draws it alike.
 */
import type { BilingualText } from './text.ts';

/**
 * In a search, `here` is the key just compared, `path` a key that was passed, and `found` the
 * result.
 */
export type DrawingStyle = 'plain' | 'dim' | 'here' | 'path' | 'found' | 'head';

export interface DrawingSpan {
  readonly text: string;
  readonly mark: DrawingStyle;
}

export interface LessonDrawing {
  readonly rows: readonly (readonly DrawingSpan[])[];
  /** The drawing's rows with Chinese words; absent if the drawing contains no words. */
  readonly zh?: readonly (readonly DrawingSpan[])[];
  readonly caption: BilingualText;
}

export const drawingSpan = (text: string, mark: DrawingStyle = 'plain'): DrawingSpan => ({
  text,
  mark,
});
