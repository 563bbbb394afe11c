/** The console's views, and types for the terminal size and the filtered lists. */

/** The console's views, in the order of the number keys that open them. */
export const CONSOLE_VIEWS = [
  { id: 'overview', key: '1', title: 'Overview' },
  { id: 'log', key: '2', title: 'Log' },
  { id: 'links', key: '3', title: 'Links' },
  { id: 'keys', key: '4', title: 'Keys' },
  { id: 'events', key: '5', title: 'Events' },
  { id: 'metrics', key: '6', title: 'Metrics' },
  { id: 'faults', key: '7', title: 'Faults' },
  { id: 'shell', key: '8', title: 'Shell' },
  { id: 'checks', key: '9', title: 'Checks' },
  { id: 'messages', key: 'm', title: 'Messages' },
] as const;

export type ConsoleViewId = (typeof CONSOLE_VIEWS)[number]['id'];

export type NoticeSeverity = 'info' | 'warn' | 'error';

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** The lists of the console that the key `/` filters. */
export type FilterableConsoleList = 'keys' | 'names' | 'leases' | 'events' | 'nodes' | 'faults' | 'checks' | 'messages';
