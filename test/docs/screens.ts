/**
 * The screens of the guides. They are the console's golden screens at 80x24, so they change with
 * the console.
 */
import { isWholeFrame, paneOf } from '../support/golden.ts';
import { readPage } from './pages.ts';

/**
 * A screen of the Cluster view is shown whole. Of the others, the pane is shown without the status
 * line.
 */
export function goldenScreen(name: string): string {
  const lines = readPage(`test/console/goldens/${name}-80x24.golden.txt`)
    .replace(/\n$/, '')
    .split('\n');
  const pane = isWholeFrame(`${name}-80x24`) ? paneOf(lines) : lines;
  const shown = name.startsWith('dashboard-') ? lines : pane.slice(0, -1);
  const withText = shown.filter((line) => /[^ │]/.test(line)).map((line) => line.trimEnd());
  return ['```text', ...withText, '```'].join('\n');
}
