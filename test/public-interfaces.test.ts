/**
 * Node, V8 and packages are used as they are documented: what is private to them changes without
 * notice.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { joinWrappedLines, withoutComments } from './support/source-text.ts';

const ROOT = resolve(import.meta.dirname, '..');
const FOLDERS = ['bench', 'bin', 'build', 'src', 'test'];

interface PrivateUse {
  readonly what: string;
  readonly pattern: RegExp;
  /** Each must be found. */
  readonly examples: readonly string[];
  /** None may be found. */
  readonly allowed: readonly string[];
  /** Files that only name it in their advice to a user, and work without it. */
  readonly advisers?: readonly string[];
}

const PRIVATE_USES: readonly PrivateUse[] = [
  {
    what: 'an underscore member of a foreign object',
    // Our own private members begin with "#".
    pattern:
      /(?:\?\.|\.|\[['"`])_[a-z]\w*|\b_(?:def|events|handle|readableState|receiver|sender|socket|writableState|zod)\b/gi,
    examples: [
      'socket._handle',
      'socket?._sender',
      "stream['_readableState']",
      'interface Inside { readonly _handle?: object }',
    ],
    allowed: [
      '(_deadlineMs, path) => path',
      'const { $schema: _, ...rest } = made',
      'a_b.c_d',
      '1_000._',
    ],
  },
  {
    what: 'a symbol found by reflection',
    pattern: /\bgetOwnPropertySymbols\b|\bReflect\.ownKeys\b/g,
    examples: ['Object.getOwnPropertySymbols(socket)', 'Reflect.ownKeys(socket)'],
    allowed: ['Object.keys(socket)', 'Symbol.iterator'],
  },
  {
    what: 'the listeners of others',
    pattern: /\.(?:removeAllListeners|listeners|rawListeners)\(/g,
    examples: [
      "socket.removeAllListeners('data')",
      "stream.listeners('data')",
      "stream.rawListeners('data')",
    ],
    allowed: [
      "socket.removeListener('data', ours)",
      "getEventListeners(signal, 'abort')",
      'this.#listeners.clear()',
    ],
  },
  {
    // `--expose-gc` is an option that Node documents.
    what: 'a flag of V8',
    pattern:
      /\bsetFlagsFromString\b|--(?:allow-natives-syntax|expose-internals|gc-\w+|harmony|jitless|(?:initial|max|min)-(?:heap|lazy|old|semi)|no-opt|optimize-for-size|single-threaded|stack-size)/g,
    examples: [
      "setFlagsFromString('--x')",
      'node --max-old-space-size=64',
      "execArgv: ['--single-threaded']",
    ],
    allowed: ['node --enable-source-maps', 'raftkv-tui start --json', '--max-warnings'],
    advisers: ['src/client/waiting/allowance.ts'],
  },
  {
    what: 'a module inside of Node or of a package',
    pattern:
      /\bprocess\.binding\(|\binternalBinding\b|node:internal|\bnode_modules\/(?:@[\w-]+\/)?[\w-]+\/(?:build|dist|lib|src)\//g,
    examples: ["process.binding('tcp_wrap')", "import '../node_modules/ws/lib/sender.js'"],
    allowed: ['node_modules/.bin/biome', "process.getBuiltinModule('node:net')"],
  },
  {
    what: 'the text of a package, changed by the build',
    pattern: /\/node_modules\/\$\{|\bpatch-package\b/g,
    examples: [
      `if (id.endsWith(\`/node_modules/\${file}\`)) return code.replace(from, to);`,
      '"postinstall": "patch-package"',
    ],
    allowed: ["banner: '#!/usr/bin/env node'", "new URL('../node_modules/', import.meta.url)"],
  },
];

function filesToCheck(): readonly string[] {
  const code = FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((path) =>
      join(ROOT, folder, path),
    ),
  ).filter((path) => /\.(?:[cm]?js|tsx?)$/.test(path) && path !== import.meta.filename);
  return [join(ROOT, 'package.json'), ...code];
}

const texts = new Map(
  filesToCheck().map((path) => [
    relative(ROOT, path),
    joinWrappedLines(withoutComments(readFileSync(path, 'utf8'))),
  ]),
);

describe.each(PRIVATE_USES)('$what', ({ pattern, examples, allowed, advisers = [] }) => {
  it('is used nowhere', () => {
    const found = [...texts]
      .filter(([path]) => !advisers.includes(path))
      .flatMap(([path, text]) => [...text.matchAll(pattern)].map(([use]) => `${path}: ${use}`));
    expect(found).toEqual([]);
  });

  it('is told from what is public', () => {
    expect(examples.filter((text) => text.search(pattern) < 0)).toEqual([]);
    expect(allowed.filter((text) => text.search(pattern) >= 0)).toEqual([]);
  });
});
