import { expect, it } from 'vitest';
import { PictureRecording } from './picture-recording.ts';

const recordingOf = (text: string): PictureRecording =>
  new PictureRecording({ text: `5/5 up\n│ ${text} │`, svgElements: [] });

it.each([
  'slow disk 203ms',
  'slow disk',
  'busy node',
  'no writes for 1.1 s',
  'no writes for at least 0.6 s',
  'writes resume after 12.0 s',
  'status is 2s old',
  'NO CONTACT',
])('refuses a screen that shows "%s"', (warning) => {
  expect(() => recordingOf(warning).add('', 1_000, true)).toThrow(
    `The console shows "${warning}". Record the picture again on an idle machine.`,
  );
});

it('accepts the short outage of a failover', () => {
  const recording = recordingOf('no writes for 0.1 s, writes resume after 0.5 s');
  recording.add('The leader is killed.', 1_000, true);
  expect(recording.toSvg('')).toContain('The leader is killed.');
});

it('shows its first frame without animation, and lasts at most 40 seconds', () => {
  const recording = recordingOf('');
  recording.add('first', 10_000, true);
  recording.add('second', 30_000, true);
  const svg = recording.toSvg('');
  expect(svg).toContain('animation:40000ms');
  expect(svg).toMatch(/opacity="1"><text[^>]*>first<.*opacity="0"><text[^>]*>second</);

  recording.add('third', 1, true);
  expect(() => recording.toSvg('')).toThrow('The animation lasts 40001 ms.');
});
