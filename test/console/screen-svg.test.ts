/** The picture of the console in the README is drawn from the cells of a terminal. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import xterm from '@xterm/headless';
import { expect, it } from 'vitest';
import { animationSvg, screenSvg } from '../support/screen-svg.ts';

async function svgOf(written: string): Promise<string> {
  const terminal = new xterm.Terminal({ cols: 20, rows: 2, allowProposedApi: true });
  await new Promise<void>((done) => terminal.write(written, done));
  return screenSvg(terminal, 'a & b');
}

it('keeps text as text, in the colours and at the columns of its cells', async () => {
  const svg = await svgOf(
    '\x1b[1;32mn1 <leads>\x1b[0m   & \x1b[38;5;214mx\x1b[0m\r\n\x1b[48;5;237m y \x1b[0m',
  );
  expect(svg).toContain('<title>a &amp; b</title>');
  expect(svg).toContain(
    '<text x="12" y="25" textLength="80" fill="#56d364" font-weight="bold">n1 &lt;leads&gt;</text>',
  );
  expect(svg).toContain(
    '<text x="116" y="25">&amp;</text><text x="132" y="25" fill="#ffaf00">x</text>',
  );
  expect(svg).toContain('<rect x="12" y="29" width="24" height="17" fill="#3a3a3a"/>');
});

it('draws a cell whose colours are swapped', async () => {
  expect(await svgOf('\x1b[7mq')).toMatch(
    /<rect [^>]* fill="#d6dde5"\/><text [^>]* fill="#161b22">q</,
  );
});

it('writes each element of an animation once, with the times at which it shows', () => {
  const frames = [
    { atMs: 0, elements: ['<a/>', '<b/>'] },
    { atMs: 250, elements: ['<a/>', '<c/>'] },
    { atMs: 500, elements: ['<a/>', '<b/>'] },
  ];
  const svg = animationSvg({ cols: 1, rows: 1 }, '', frames, 1_000, 1);
  expect(svg).toContain(
    '<g id="g0" opacity="1"><a/></g><g id="g1" opacity="0"><b/></g><g id="g2" opacity="1"><c/></g>',
  );
  expect(svg).toContain('@keyframes g1{0%,50%,to{opacity:1}25%{opacity:0}}');
});

it('is small enough for a page', () => {
  expect(statSync(resolve(import.meta.dirname, '../../docs/console.svg')).size).toBeLessThan(
    250_000,
  );
});
