/**
 * Writes one JSON line per event to stderr, which the launcher redirects to `node.log`. JSON
 * escapes control characters.
 */

interface Output {
  listenerCount(event: 'error'): number;
  on(event: 'error', listener: () => void): unknown;
  write(text: string, done: (error?: Error | null) => void): unknown;
}

/** `kind` marks the lines that other loggers of the node treat specially. It is not written. */
export type NodeLogger = (
  level: 'info' | 'warn' | 'error',
  message: string,
  detail?: Readonly<Record<string, unknown>>,
  kind?: 'reloaded' | 'repairing' | 'repaired' | 'handshake-refused',
) => void;

/**
 * A line that cannot be written is lost and counted: neither a full disk nor a closed pipe ends the
 * node.
 */
export function createNodeLogger(node: string, stream: Output = process.stderr): NodeLogger {
  ignoreStreamErrors(stream);
  let lost = 0;
  const lineOf: (...entry: Parameters<NodeLogger>) => string = (level, message, detail = {}) =>
    `${JSON.stringify({ time: new Date().toISOString(), node, level, message, ...detail })}\n`;
  return (...entry) => {
    // The line that reports how many log lines were lost. It begins with a line break, because the
    // lost line may have been written in part.
    const gap =
      lost === 0
        ? ''
        : `\n${lineOf('warn', 'lines of this log could not be written', { lines: lost })}`;
    const lostBefore = lost;
    lost = 0;
    stream.write(`${gap}${lineOf(...entry)}`, (error) => {
      if (error != null) lost += lostBefore + 1;
    });
  };
}

/**
 * Adds a listener that ignores errors of an output stream, because an error event without a
 * listener crashes the process.
 */
export function ignoreStreamErrors(stream: Omit<Output, 'write'>): void {
  if (stream.listenerCount('error') === 0) stream.on('error', () => {});
}
