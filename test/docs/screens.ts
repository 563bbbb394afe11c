/** The screens of the guides. They are the console's golden screens at 80x24, so they change with the console. */
import { readPage } from './pages.ts';

/** A screen of the Cluster view is shown whole. Of the others, the frame's two top and two bottom lines are left out. */
export function goldenScreen(name: string): string {
  const lines = readPage(`test/console/goldens/${name}-80x24.golden.txt`).trimEnd().split('\n');
  const shown = name.startsWith('dashboard-') ? lines : lines.slice(2, -2);
  const withText = shown.filter((line) => /[^ │]/.test(line)).map((line) => line.trimEnd());
  return ['```text', ...withText, '```'].join('\n');
}
