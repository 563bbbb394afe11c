import { join } from 'node:path';
import { ROOT } from '../docs/pages.ts';

/** `npm run prove:executable` writes this file before it starts the tests. */
export const EXECUTABLE = join(ROOT, 'dist/raftkv-tui');
