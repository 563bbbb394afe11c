/** Draws the screen with Ink. `frame.ts` computes the rows. */

import { type ReactElement, useEffect, useState, useSyncExternalStore } from 'react';
import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import type { Size } from '../drawing/layout.ts';
import type { Store } from '../frame/store.ts';
import { parseKeyPresses } from '../input/key-input.ts';
import { Box, type Key, Text, Transform, useApp, useCursor, useInput, usePaste, useWindowSize } from './ink.ts';
import { RowMarks } from './row-marks.ts';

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

interface RowsProps {
  readonly lines: readonly string[];
}

/**
 * Ink measures and parses the content of every `Text` in every frame, and then parses the result again. The rows already have
 * their size, so Ink lays out one blank for each row, and gets the rows as their transform. That halves the cost of a frame.
 */
const FittedRows = ({ lines }: RowsProps): ReactElement => (
  <Transform transform={(_, y) => lines[y] ?? ''} accessibilityLabel={lines.join('\n')}>
    <Text>{lines.map(() => ' ').join('\n')}</Text>
  </Transform>
);

/** For the frame after the terminal has become narrower, whose rows still have the former width. */
const TruncatedRows = ({ lines }: RowsProps): ReactElement[] =>
  lines.map((line, y) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: a row is its place on the screen
    <Text key={y} wrap="truncate">
      {line || ' '}
    </Text>
  ));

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
  const [marks] = useState(() => new RowMarks());
  const Rows = store.state.size.columns > columns ? TruncatedRows : FittedRows;
  return (
    <Box width={columns} flexDirection="column">
      <Rows lines={marks.add(screen.lines.slice(0, rows))} />
    </Box>
  );
}
