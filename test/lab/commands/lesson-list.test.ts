import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  findExercise,
  formatLessonList,
  formatLessonMenu,
} from '../../../src/lab/commands/lesson-list.ts';
import { LessonProgressStore } from '../../../src/lab/commands/lesson-progress-store.ts';
import { EXERCISES } from '../../../src/lab/commands/scenario-files.ts';
import { findLesson, LESSONS } from '../../../src/lab/lesson/lessons.ts';

const opened = (word: string): string => findExercise(word) ?? findLesson(word).name;

function emptyProgress(): LessonProgressStore {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-lessons-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return new LessonProgressStore({ XDG_CONFIG_HOME: folder });
}

it.each([
  ['1', 'first-election'],
  ['9', 'skip-list'],
  ['10', 'try-split-vote'],
  ['11', 'try-log-repair'],
  ['12', 'try-figure-8'],
  ['13', 'rpc'],
  ['RPC', 'rpc'],
])('keeps the meaning of learn %s, which opens %s', (word, name) => {
  expect(opened(word)).toBe(name);
});

it.each([
  ['menu', formatLessonMenu, LESSONS.length + EXERCISES.length],
  ['list', formatLessonList, LESSONS.length],
])('shows the number that opens each row of the %s', (_, format, count) => {
  const text = format(emptyProgress(), 'en').join('\n');
  const rows = [...text.matchAll(/^ ?(\d+) (\S+)/gm)];
  expect(rows).toHaveLength(count);
  expect(rows.map(([, number = '']) => opened(number))).toEqual(rows.map(([, , name]) => name));
});
