/** Bundles the one-shot commands and the node as scripts, which src/cli/script-bundle.ts runs. What every run needs is in the first. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { build } from 'rolldown';
import { inDist } from './dist.mjs';
import { notingPackages } from './notices.mjs';

/** Modules that the source imports late, but that a command on a local cluster always needs. */
const ALWAYS_NEEDED = [
  'cli/dispatch',
  'cli/one-shot',
  'ops/terminal/write-access',
  'ops/terminal/open-local',
  'ops/cluster/open-driver',
  'ops/cluster/files/file-schemas',
];

const quoted = (name) => JSON.stringify(inDist(`${name}.js`));

const MODULES = {
  // Code that zod generates at run time is in no cache. The setting must precede the first schema.
  '\0jitless': "import { config } from 'zod'; config({ jitless: true });",
  '\0main': `import '\0jitless'; export * from ${quoted('cli/run-process')};${ALWAYS_NEEDED.map((name) => `import ${quoted(name)};`).join('')}`,
  // The commands with a process of their own stay outside. Loading one passes the command line to the whole program.
  [inDist('cli/loaders.js')]: 'export const LOADERS = new Proxy({}, { get: () => runWholeProgram });',
};

await writeScripts('one-shot', '\0main');
await writeScripts('node', inDist('store/node/main.js'));

async function writeScripts(folder, main) {
  const { output } = await build({
    input: { main },
    platform: 'node',
    preserveEntrySignatures: 'allow-extension',
    // The documented switches of ws for its optional native addons.
    transform: { define: { 'process.env.WS_NO_BUFFER_UTIL': 'true', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' } },
    checks: { ineffectiveDynamicImport: false },
    plugins: [
      { name: 'one-shot', resolveId: (id) => (id in MODULES ? id : null), load: (id) => MODULES[id] ?? null },
      notingPackages,
    ],
    output: {
      format: 'cjs',
      strict: true,
      codeSplitting: { groups: [{ name: 'common', tags: ['$initial'] }] },
      entryFileNames: '[name].js',
      chunkFileNames: '[name].js',
      comments: false,
    },
    write: false,
  });
  mkdirSync(inDist(folder));
  for (const { code, fileName } of output) {
    // As ASCII, a script takes one byte for each character in memory, and needs no decoding.
    const ascii = code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
    writeFileSync(inDist(`${folder}/${fileName}`), `(function (exports, require, __filename, runWholeProgram) {\n${ascii}\n})\n`);
  }
}
