/**
 * Vitest runs a setup file again for each test file. What this one imports runs only once in each
 * worker.
 */
import './direct-imports.ts';
