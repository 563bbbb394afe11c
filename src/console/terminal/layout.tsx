/**
 * The components of the frame. Ink places them: the body takes the height that the others leave.
 */

import { createContext, memo, type ReactElement, type ReactNode, useContext } from 'react';
import type { Size } from '../drawing/layout.ts';
import { Box, Text, Transform } from './ink.ts';

interface PartProps {
  readonly lines: readonly string[];
}

interface FrameProps extends Size {
  /** The width for which the rows were drawn. It is outdated for one frame after a resize. */
  readonly drawnColumns: number;
  readonly children: ReactNode;
}

const AreRowsTooWide = createContext(false);

export const Frame = ({ columns, rows, drawnColumns, children }: FrameProps): ReactElement => (
  <Box width={columns} height={rows} flexDirection="column">
    <AreRowsTooWide value={drawnColumns > columns}>{children}</AreRowsTooWide>
  </Box>
);

export const Header = ({ lines }: PartProps): ReactElement => (
  <Box flexShrink={0}>
    <Rows lines={lines} />
  </Box>
);

export const Tabs = ({ lines }: PartProps): ReactElement => (
  <Box flexShrink={0} aria-role="tablist">
    <Rows lines={lines} />
  </Box>
);

export const Body = ({ lines }: PartProps): ReactElement => (
  <Box flexGrow={1} flexBasis={0} overflowY="hidden">
    <Rows lines={lines} />
  </Box>
);

export const Docks = ({ lines }: PartProps): ReactElement => (
  <Box flexShrink={1} overflowY="hidden">
    <Rows lines={lines} />
  </Box>
);

export const Footer = ({ lines }: PartProps): ReactElement => (
  <Box flexShrink={0} aria-role="toolbar">
    <Rows lines={lines} />
  </Box>
);

/**
 * Ink measures and parses the content of every `Text` in every frame, and then parses the result
 * again. The rows already have their size, so Ink lays out one blank for each row, and gets the
 * rows as their transform. That halves the cost of a frame. Ink does not document a transform that
 * widens its text: see decision 26.
 */
const Rows = memo(({ lines }: PartProps): ReactNode => {
  const areTooWide = useContext(AreRowsTooWide);
  if (lines.length === 0) return null;
  if (areTooWide) return <TruncatedRows lines={lines} />;
  return (
    <Transform transform={(_, y) => lines[y] ?? ''} accessibilityLabel={lines.join('\n')}>
      <Text>{lines.map(() => ' ').join('\n')}</Text>
    </Transform>
  );
});

const TruncatedRows = ({ lines }: PartProps): ReactElement => (
  <Box flexDirection="column" height={lines.length}>
    {lines.map((line, y) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: a row is its place on the screen
      <Text key={y} wrap="truncate">
        {line || ' '}
      </Text>
    ))}
  </Box>
);
