#!/usr/bin/env node
// Runs the program on a Node that is new enough: this one, or the one npm installed beside it.
const OLDEST_NODE = 26;
const IS_WINDOWS = process.platform === 'win32';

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
      "raftkv-tui is not built yet. An install script builds it, unless npm's setting ignore-scripts is on. In a clone, run `npm ci --ignore-scripts=false`. From a git URL, install it again with that flag.",
    );
  }
  return built;
}

async function runOnLocalNode() {
  const [{ createRequire }, { fileURLToPath }] = await Promise.all([
    import('node:module'),
    import('node:url'),
  ]);
  const file = fileURLToPath(import.meta.url);
  const tooOld = `raftkv-tui needs Node ${OLDEST_NODE} or newer; this is ${process.versions.node}.`;
  const node = newerNode(createRequire(import.meta.url));
  if (node === null) fail(`${tooOld} Upgrade Node, or ${await adviseLocalNode(file)}`);

  const { spawn } = await import('node:child_process');
  // Arguments that are no UTF-8 are told by the bytes that only this process was given.
  const env = { ...process.env, RAFTKV_LAUNCHER_PID: String(process.pid) };
  const child = spawn(node, [file, ...process.argv.slice(2)], { stdio: 'inherit', env });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => signal !== 'SIGINT' && child.kill(signal));
  }
  child.on('error', ({ code }) => {
    fail(`${tooOld} The newer one in ${node} cannot run on this system (${code}). Upgrade Node.`);
  });
  child.on('exit', (code, signal) => {
    if (signal) process.kill(process.pid, 'SIGKILL');
    // The first process of a container survives its own signal.
    process.exit(code ?? 1);
  });
}

/** How to get a newer Node from npm, into a place where this file finds it. */
async function adviseLocalNode(file) {
  const [{ existsSync }, { dirname, join }] = await Promise.all([
    import('node:fs'),
    import('node:path'),
  ]);
  const root = dirname(dirname(file));
  if (existsSync(join(root, 'build/node'))) {
    return `install the clone's own with: npm --prefix '${root}' ci --ignore-scripts=false`;
  }

  // The package `node` needs an install script, which some settings of npm break. These have none.
  const platform = `${IS_WINDOWS ? 'win' : process.platform}-${process.arch}`;
  const binary = `node-${platform === 'darwin-arm64' ? 'bin-' : ''}${platform}@${OLDEST_NODE}`;
  if (!dirname(root).endsWith('node_modules')) {
    return `install one with: npm --prefix '${root}' install --no-save node@npm:${binary}`;
  }

  // Folders for all projects, and those of npx, are npm's own: what is added there does not stay.
  const project = dirname(dirname(root));
  if (existsSync(join(project, 'package.json')) && !project.includes('_npx')) {
    // As an optional dependency, it does not keep the project from installing on other platforms.
    return `install one with: npm --prefix '${project}' install --save-optional --include=optional node@npm:${binary}`;
  }
  return `run each command with: npx --package ${binary} -- node '${file}'`;
}

function isNewEnough(version) {
  return Number.parseInt(version, 10) >= OLDEST_NODE;
}

/**
 * The program file of the `node` package in the nearest node_modules that has one; null when that
 * is missing or too old itself.
 */
function newerNode(require) {
  try {
    const { version } = require('node/package.json');
    const program = IS_WINDOWS ? 'node/bin/node.exe' : 'node/bin/node';
    return isNewEnough(version) ? require.resolve(program) : null;
  } catch {
    return null;
  }
}

function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
