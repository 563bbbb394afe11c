/** Draws the screen with Ink: one text element for each row. `frame.ts` computes the rows. */

import { memo, type ReactElement, useEffect, useSyncExternalStore } from 'react';
import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import type { Size } from '../drawing/layout.ts';
import type { Store } from '../frame/store.ts';
import { parseKeyPresses } from '../input/key-input.ts';
import { Box, type Key, Text, Transform, useApp, useCursor, useInput, usePaste, useWindowSize } from './ink.ts';

export interface ConsoleAppProps {
  readonly store: Store;
  readonly onKeys: (keys: readonly LineEditorInputEvent[]) => void;
  readonly onSize: (size: Size) => void;
  readonly onMounted: (app: MountedConsoleApp) => void;
}

export interface MountedConsoleApp {
  /** Releases the terminal while `during` runs, such as another program, then draws the console again. */
  readonly suspend: (during: () => Promise<void>) => Promise<void>;
}

interface RowProps {
  readonly line: string;
  readonly columns: number;
}

/**
 * Ink measures and parses the content of every `Text` in every frame, and then parses the result again. A row already has its
 * size, so Ink lays out blanks, and gets the row as their transform. That halves the cost of a frame.
 */
const FittedRow = memo(
  ({ line, columns }: RowProps): ReactElement => (
    <Transform transform={() => line} accessibilityLabel={line}>
      <Text>{' '.repeat(columns)}</Text>
    </Transform>
  ),
);

/** For the frame after the terminal has become narrower, whose rows still have the former width. */
const TruncatedRow = ({ line }: RowProps): ReactElement => <Text wrap="truncate">{line || ' '}</Text>;

export function ConsoleApp({ store, onKeys, onSize, onMounted }: ConsoleAppProps): ReactElement {
  const { columns, rows } = useWindowSize();
  const { suspendTerminal } = useApp();
  const { setCursorPosition } = useCursor();
  const screen = useSyncExternalStore(store.subscribe, store.screen);
  useEffect(() => onSize({ columns, rows }), [columns, rows, onSize]);
  useEffect(() => onMounted({ suspend: (during) => suspendTerminal(during) }), [onMounted, suspendTerminal]);
  useInput((input: string, key: Key) => onKeys(parseKeyPresses(input, key)));
  usePaste((text: string) => onKeys([{ type: 'paste', text }]));
  setCursorPosition(screen.cursor ?? undefined);
  const Line = store.state.size.columns > columns ? TruncatedRow : FittedRow;
  return (
    <Box width={columns} flexDirection="column">
      {screen.lines.slice(0, rows).map((line, y) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a row is its place on the screen
        <Line key={y} line={line} columns={columns} />
      ))}
    </Box>
  );
}
