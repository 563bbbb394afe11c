/** The root component. It connects the console's store to Ink's input, cursor and window size. */

import { type ReactElement, useEffect, useSyncExternalStore } from 'react';
import { UNUSED_TERMINAL_ROWS } from '../../base/platform.ts';
import type { LineEditorInputEvent } from '../../shell/line-editor.ts';
import type { Size } from '../drawing/layout.ts';
import type { Store } from '../frame/store.ts';
import { parseKeyPresses } from '../input/key-input.ts';
import { type Key, useApp, useCursor, useInput, usePaste, useWindowSize } from './ink.ts';
import { Body, Docks, Footer, Frame, Header, Tabs } from './layout.tsx';

export interface ConsoleAppProps {
  readonly store: Store;
  readonly onKeys: (keys: readonly LineEditorInputEvent[]) => void;
  readonly onSize: (size: Size) => void;
  readonly onMounted: (app: MountedConsoleApp) => void;
}

export interface MountedConsoleApp {
  /**
   * Releases the terminal while `during` runs, such as another program, then draws the console
   * again.
   */
  readonly suspend: (during: () => Promise<void>) => Promise<void>;
}

export function ConsoleApp({ store, onKeys, onSize, onMounted }: ConsoleAppProps): ReactElement {
  const { columns, rows: terminalRows } = useWindowSize();
  const rows = terminalRows - UNUSED_TERMINAL_ROWS;
  const { suspendTerminal } = useApp();
  const { setCursorPosition } = useCursor();
  const screen = useSyncExternalStore(store.subscribe, store.screen);
  useEffect(() => onSize({ columns, rows }), [columns, rows, onSize]);
  useEffect(
    () => onMounted({ suspend: (during) => suspendTerminal(during) }),
    [onMounted, suspendTerminal],
  );

  useInput((input: string, key: Key) => onKeys(parseKeyPresses(input, key)));
  usePaste((text: string) => onKeys([{ type: 'paste', text }]));
  setCursorPosition(screen.cursor ?? undefined);
  return (
    <Frame columns={columns} rows={rows} drawnColumns={store.state.size.columns}>
      <Header lines={screen.header} />
      <Tabs lines={screen.tabs} />
      <Body lines={screen.body} />
      <Docks lines={screen.docks} />
      <Footer lines={screen.footer} />
    </Frame>
  );
}
