/** Collects the frames of the README's animation, and refuses those of an overloaded machine. */

import type { PtyScreen } from '../support/pty-screen.ts';
import { animationSvg, captionElement, type SvgFrame } from '../support/screen-svg.ts';

export const COLUMNS = 112;
export const ROWS = 36;
const MAX_DURATION_MS = 40_000;
/** The length of an election varies, so other frames are left out until the file is this small. */
const MAX_BYTES = 245_000;

/** No scene causes these, so they appear only on a machine that is too busy for the picture. */
const SIGNS_OF_LOAD: readonly RegExp[] = [
  /slow disk(?: \d+ ?ms)?/,
  /busy node/,
  /(?:no writes for|writes resume after) (?:at least )?(?:0\.[6-9]|[1-9][\d.]*) s/,
  /status is \S+ old|old status|NO CONTACT/,
];

interface RecordedFrame extends SvgFrame {
  readonly isEssential: boolean;
}

export class PictureRecording {
  readonly #screen: Pick<PtyScreen, 'text' | 'svgElements'>;
  readonly #frames: RecordedFrame[] = [];
  #durationMs = 0;

  constructor(screen: Pick<PtyScreen, 'text' | 'svgElements'>) {
    this.#screen = screen;
  }

  /**
   * Adds the present screen, which the animation shows for `shownMs`. Throws if it has a warning of
   * overload. A frame that is not essential may give its time to the frame before it.
   */
  add(caption: string, shownMs: number, isEssential: boolean): void {
    const { text, svgElements } = this.#screen;
    const [sign] = SIGNS_OF_LOAD.flatMap((pattern) => pattern.exec(text) ?? []);
    if (sign !== undefined) {
      throw new Error(
        `The console shows "${sign}". Record the picture again on an idle machine.\n${text}`,
      );
    }

    const elements = [...svgElements, captionElement(caption, ROWS + 1)];
    this.#frames.push({ atMs: this.#durationMs, elements, isEssential });
    this.#durationMs += shownMs;
  }

  /** A viewer without animation shows the first frame. */
  toSvg(title: string): string {
    if (this.#durationMs > MAX_DURATION_MS) {
      throw new Error(
        `The animation lasts ${this.#durationMs} ms. Shorten its scenes to ${MAX_DURATION_MS} ms.`,
      );
    }

    const size = { cols: COLUMNS, rows: ROWS + 2 };
    for (let stride = 1; stride <= this.#frames.length; stride += 1) {
      const frames = this.#frames.filter(({ isEssential }, i) => isEssential || i % stride === 0);
      const svg = animationSvg(size, title, frames, this.#durationMs, 0);
      if (Buffer.byteLength(svg) <= MAX_BYTES) return svg;
    }

    throw new Error('The election was too long for the picture. Record it again.');
  }
}
