#!/usr/bin/env node
// Runs the program on a Node that is new enough: this one, or the one npm installed beside it.
// On Windows, Node marks pasted text only since 22.17 and 24.2. Without those marks, the console
// would take it for keys.
const IS_WINDOWS = process.platform === 'win32';
const REQUIRED = IS_WINDOWS
  ? 'Node 24.2 or newer on Windows, or Node 22 from 22.17 on'
  : 'Node 22.12 or newer';

if (isNewEnough(process.versions.node)) {
  await import((await findEntry()).href);
} else {
  await runOnLocalNode();
}

async function findEntry() {
  // An import statement would read every export of the module, and one of those loads what no start
  // needs.
  const { existsSync } = process.getBuiltinModule('node:fs');
  const source = new URL('../src/cli/main.ts', import.meta.url);
  if (process.env.RAFTKV_FROM_SOURCE === '1' && existsSync(source)) {
    await import(new URL('../build/tsx-loader.ts', import.meta.url).href);
    return source;
  }
  const built = new URL('../dist/cli/main.js', import.meta.url);
  if (!existsSync(built)) {
    fail(
      'raftkv-tui is not built yet. In a clone, run `npm ci`; from a git URL, install it without --ignore-scripts.',
    );
  }
  return built;
}

async function runOnLocalNode() {
  const [{ existsSync }, { createRequire }, { dirname, join }, { fileURLToPath }] =
    await Promise.all([
      import('node:fs'),
      import('node:module'),
      import('node:path'),
      import('node:url'),
    ]);
  const file = fileURLToPath(import.meta.url);
  const node = newerNode(createRequire(import.meta.url));
  if (node === null) {
    const root = dirname(dirname(file));
    const project = dirname(dirname(root));
    const isInstalled = dirname(root).endsWith('node_modules');
    // Folders for all projects, and those of npx, are npm's own: what is added there does not stay.
    const isInProject =
      isInstalled && existsSync(join(project, 'package.json')) && !project.includes('_npx');
    let next = `Install one with: npm --prefix '${root}' install --no-save node@24`;
    if (isInProject) {
      next = `Install one with: npm --prefix '${project}' install node@24`;
    } else if (isInstalled) {
      next = `Upgrade Node, or run each command with: npx --package node@24 -- node '${file}'`;
    }
    fail(`raftkv-tui needs ${REQUIRED}; this is ${process.versions.node}. ${next}`);
  }
  const { spawn } = await import('node:child_process');
  // Arguments that are no UTF-8 are told by the bytes that only this process was given.
  const env = { ...process.env, RAFTKV_LAUNCHER_PID: String(process.pid) };
  const child = spawn(node, [file, ...process.argv.slice(2)], { stdio: 'inherit', env });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => signal !== 'SIGINT' && child.kill(signal));
  }
  child.on('exit', (code, signal) => {
    if (signal) process.kill(process.pid, 'SIGKILL');
    // The first process of a container survives its own signal.
    process.exit(code ?? 1);
  });
}

function isNewEnough(version) {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (IS_WINDOWS) {
    return major > 24 || (major === 24 && minor >= 2) || (major === 22 && minor >= 17);
  }
  return major > 22 || (major === 22 && minor >= 12);
}

/**
 * The program file of the `node` package in the nearest node_modules that has one; null when that
 * is missing or too old itself.
 */
function newerNode(require) {
  try {
    // On Windows, bin/node is only a placeholder beside bin/node.exe.
    const { bin, version } = require('node/package.json');
    return isNewEnough(version) ? require.resolve(`node/${bin?.node ?? 'bin/node'}`) : null;
  } catch {
    return null;
  }
}

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
