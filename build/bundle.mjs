/**
 * Bundles the compiled modules with the packages that they import, so that an installation is one package and a start reads few files.
 * Only these files are packed: see `files` in package.json. build.mjs runs this after the compiler.
 */
import { writeFileSync } from 'node:fs';
import { build } from 'rolldown';
import { inDist } from './dist.mjs';
import { noticesText, notingPackages } from './notices.mjs';

/** The program, and the threads and processes that it starts by their file names. */
const ENTRIES = {
  'cli/main': 'cli/main.js',
  'lab/commands/seed-thread': 'lab/commands/seed-thread.js',
  'ops/cluster/watch/check-thread': 'ops/cluster/watch/check-thread.js',
  'ops/transfer/formats/yaml-thread': 'ops/transfer/formats/yaml-thread.js',
  'cli/testing/home-guard': 'cli/testing/home-guard.js',
};

/** Every start needs these modules, so they share one file. */
const ALWAYS_NEEDED = ['cli/loaders.js', 'base/package-files.js', 'base/caller-environment.js'].map(inDist);

await build({
  input: Object.fromEntries(Object.entries(ENTRIES).map(([name, file]) => [name, inDist(file)])),
  platform: 'node',
  // React's development build is twice as slow.
  transform: { define: { 'process.env.NODE_ENV': '"production"' } },
  // Ink does without these tools.
  external: ['react-devtools-core'],
  plugins: [notingPackages],
  output: {
    dir: inDist(''),
    format: 'es',
    entryFileNames: '[name].js',
    chunkFileNames: 'chunks/[name].js',
    comments: false,
    codeSplitting: {
      groups: [{ name: 'loaders', test: (id) => ALWAYS_NEEDED.includes(id) }],
    },
  },
});

await import('./scripts.mjs');
await import('./library.mjs');

writeFileSync(inDist('NOTICES.txt'), noticesText());
