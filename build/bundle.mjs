/**
 * Bundles the compiled modules with the packages that they import, so that an installation is one package and a start reads few files.
 * Only these files are packed: see `files` in package.json. build.mjs runs this after the compiler.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import { notingPackages, noticesText } from './notices.mjs';

const DIST = fileURLToPath(new URL('../dist/', import.meta.url));

/** The program, the threads and processes that it starts by their file names, and the libraries that other programs import. */
const ENTRIES = {
  'cli/main': 'cli/main.js',
  'lab/commands/seed-thread': 'lab/commands/seed-thread.js',
  'ops/cluster/watch/check-thread': 'ops/cluster/watch/check-thread.js',
  'cli/testing/home-guard': 'cli/testing/home-guard.js',
  client: 'cli/client-library.js',
  testing: 'cli/testing/testing-library.js',
};

await build({
  input: Object.fromEntries(Object.entries(ENTRIES).map(([name, file]) => [name, DIST + file])),
  platform: 'node',
  // React's development build is twice as slow.
  transform: { define: { 'process.env.NODE_ENV': '"production"' } },
  // Ink does without these tools.
  external: ['react-devtools-core'],
  plugins: [notingPackages],
  output: { dir: DIST, format: 'es', entryFileNames: '[name].js', chunkFileNames: 'chunks/[name].js', comments: false },
});

/**
 * Other programs name a node, a term or an index by a plain string or number: brands are for the code of this project.
 * `& {}` takes every string, and leaves no empty string in the type of `leader && client.get(key, { node: leader })`.
 */
const withoutBrands = {
  name: 'without-brands',
  transform(code, id) {
    // Other programs may lack the types of Node, and every Buffer is a Uint8Array.
    if (id === `${DIST}base/byte-text.d.ts`) return code.replaceAll(': Buffer;', ': Uint8Array;');
    if (id !== `${DIST}base/brand.d.ts`) return null;
    const plain = code.replace(/= Brand<(string|number), '\w+'>;/g, '= $1 & {};');
    if (/= Brand</.test(plain)) throw new Error(`${id} has a brand that is not taken out`);
    return plain;
  },
};

await build({
  input: { client: `${DIST}cli/client-library.d.ts` },
  plugins: [withoutBrands, dts({ dtsOnly: true, generator: 'oxc', tsconfig: false })],
  output: { dir: DIST, format: 'es', codeSplitting: false },
});

// The types of `testing` import only those of the client, whose classes must be declared once.
const testingTypes = readFileSync(`${DIST}cli/testing/testing-library.d.ts`, 'utf8');
const types = {
  client: readFileSync(`${DIST}client.d.ts`, 'utf8'),
  testing: testingTypes.replace(/\.\.\/client-library\.[jt]s/, './client.js'),
};
// For `Symbol.asyncDispose`, whatever library the program is compiled against.
for (const [name, text] of Object.entries(types))
  writeFileSync(`${DIST}${name}.d.ts`, `/// <reference lib="esnext.disposable" />\n${text}`);

writeFileSync(`${DIST}NOTICES.txt`, noticesText());
