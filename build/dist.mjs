import { fileURLToPath } from 'node:url';

/** A path below dist/ with the separators of this system, as in the bundler's module ids. */
export const inDist = (path) => fileURLToPath(new URL(`../dist/${path}`, import.meta.url));
