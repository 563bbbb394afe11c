/**
 * One page of a lesson in the learner's language. The console, the plain output and the JSON output
 * show the same page.
 */
import type { LogRow } from '../../protocol/status/status.ts';
import type { LessonDrawing } from './figure.ts';
import type { LessonConsoleView, LessonName } from './lesson.ts';
import type { ShownPrograms } from './programs.ts';
import type { LessonLanguage } from './text.ts';

/**
 * `ready`: Enter runs the commands. `busy`: the lesson runs or waits. `trouble`: a command or a
 * wait failed.
 */
export type LessonPageKind =
  'explain' | 'ask' | 'guess' | 'ready' | 'busy' | 'done' | 'outcome' | 'trouble' | 'end';

export interface PageStatement {
  readonly text: string;
  readonly state: 'to-do' | 'doing' | 'done';
  readonly lines: readonly string[];
}

export interface AnswerOption {
  readonly id: string;
  readonly text: string;
}

/** Prefix of all keys that lessons write. They are deleted when the lesson ends. */
export const LESSON_KEY_PREFIX = 'lesson:';

export interface LessonLog {
  /** The first index after the set-up of the lesson's current part. */
  readonly first: number;
  /** When the set-up ended, in milliseconds since 1970. */
  readonly since: number;
  /** The entries of nodes that the lesson has stopped, which cannot be asked for them. */
  readonly entries: readonly LogRow[];
}

export interface LessonPage {
  readonly lesson: LessonName;
  readonly language: LessonLanguage;
  readonly title: string;
  readonly part: string;
  /**
   * Number of the lesson's current step, from 1. `of` is the number of steps in the whole lesson.
   */
  readonly step: number;
  readonly of: number;
  /**
   * Number of this lesson page. Each new page gets a new number; an update of the same page keeps
   * it.
   */
  readonly page: number;
  readonly kind: LessonPageKind;
  readonly text: string;
  readonly scene: LessonConsoleView | null;
  readonly statements: readonly PageStatement[];
  readonly waiting: string | null;
  readonly choices: readonly AnswerOption[];
  readonly chosen: string | null;
  readonly unit: string;
  /**
   * `none`: nothing was predicted. `other`: none of the offered answers came true. Null: not judged
   * on this page.
   */
  readonly verdict: 'right' | 'wrong' | 'close' | 'none' | 'other' | null;
  readonly predicted: string | null;
  readonly because: string | null;
  readonly figure: LessonDrawing | null;
  /** The lesson's main point, shown on its last page; null on the others. */
  readonly remember: string | null;
  readonly caption: string;
  /** True if the learner has turned back to this earlier page; Enter then leads forward again. */
  readonly past: boolean;
  readonly repeats: boolean;
  readonly showsKeys?: boolean;
  readonly programs?: ShownPrograms | undefined;
  readonly log?: LessonLog | null;
  /**
   * What `raftkv-tui debug` opens for this lesson. Present if the console can close the lesson's
   * cluster and open it.
   */
  readonly exercise?: string;
}

export type LessonUserInput =
  | { readonly type: 'next' | 'back' | 'repeat' | 'exercise' }
  | { readonly type: 'choose'; readonly choice: number }
  | { readonly type: 'guess'; readonly value: number };

export const EMPTY_LESSON_PAGE = {
  scene: null,
  statements: [],
  waiting: null,
  choices: [],
  chosen: null,
  unit: '',
  verdict: null,
  predicted: null,
  because: null,
  figure: null,
  remember: null,
  caption: '',
  past: false,
  repeats: false,
} as const satisfies Partial<LessonPage>;
