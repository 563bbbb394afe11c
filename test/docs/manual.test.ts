/** What the pages of the manual name exists: files, other pages, commands and flags. */
import { existsSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { BENCHMARKS } from '../../bench/benchmarks.ts';
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { argvName } from '../../src/commands/command.ts';
import { listFlags } from '../../src/commands/flag.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import { buildFaultMenu } from '../../src/console/panes/fault-menu/items.ts';
import { fakeClusterStatus, fakeIds } from '../support/fake-picture.ts';
import { anchorOf } from './markdown.ts';
import { MANUAL_PAGES, ROOT, readPage as read } from './pages.ts';

const PAGES = [
  'CONTRIBUTING.md',
  'README.md',
  'README.zh-CN.md',
  'bench/README.md',
  'bench/results.md',
  ...MANUAL_PAGES,
];
const FAULT_CAPABILITIES = [
  'process-faults',
  'link-faults',
  'client-faults',
  'node-faults',
  'power-loss',
] as const;
/** Paths on a page start at the root of the repository or at src/. */
const BASES = ['', 'src'];

const found = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? '');

/** Without examples: a log may look like a link. */
const prose = (page: string): string => read(page).replace(/```.*?```/gs, '');

function isBroken(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const target = path === '' ? page : join(dirname(page), path);
  if (!existsSync(join(ROOT, target))) return true;
  // A section that has moved leaves its anchor behind, for the links of earlier releases.
  if (anchor === undefined || prose(target).includes(`<a id="${anchor}">`)) return false;
  const headings = Map.groupBy(found(prose(target), /^#+ (.*)$/gm), anchorOf);
  return ![...headings].some(([name, same]) =>
    same.some((_, place) => anchor === (place === 0 ? name : `${name}-${place}`)),
  );
}

it('links only to pages and headings that exist', () => {
  const broken = PAGES.flatMap((page) =>
    found(prose(page), /\]\(([^)\s]+)\)/g)
      .filter((link) => !/^[a-z]+:/.test(link) && isBroken(page, link))
      .map((link) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

it('links only to files of the package from the pages that it installs', () => {
  const files: readonly string[] = [
    ...JSON.parse(read('package.json')).files,
    'README.md',
    'LICENSE',
  ];

  const isPacked = (path: string): boolean =>
    files.some((file) => `${path}/`.startsWith(`${file}/`));
  const pages = globSync(
    files.map((file) => (file.endsWith('.md') ? file : `${file}/**/*.md`)),
    { cwd: ROOT },
  );

  expect(pages).toEqual(expect.arrayContaining(['CHANGELOG.md', 'docs/start/install.md']));
  const dead = pages.flatMap((page) =>
    found(prose(page), /\]\((?![a-z]+:)([^)#\s]+)/g)
      .filter((link) => !isPacked(join(dirname(page), link)) || isBroken(page, link))
      .map((link) => `${page}: ${link}`),
  );

  expect(dead).toEqual([]);
});

it('names only source files and folders that exist', () => {
  const missing = PAGES.flatMap((page) =>
    found(read(page), /`([\w.*-]+\/[\w.*/-]*(?:\.tsx?|\.m?js|\.txt|\/))`/g)
      .filter((path) =>
        BASES.every(
          (base) => globSync(path.replace(/\/$/, ''), { cwd: join(ROOT, base) }).length === 0,
        ),
      )
      .map((path) => `${page}: ${path}`),
  );
  expect(missing).toEqual([]);
});

it('shows only commands and flags that exist', () => {
  const specs = listAvailableCommands('argv', null);
  const mistakes = (line: string): readonly string[] => {
    const spec = specs.find((each) => `${line} `.startsWith(`${argvName(each)} `));
    if (spec === undefined) return /^(fault|help( .*)?)$/.test(line) ? [] : [line];
    const known = listFlags({ ...GLOBAL_FLAGS, ...spec.flags }).map(({ name }) => name);
    const [own = ''] = line.replace(/'.*'/, '').split(' -- ');
    return found(own, / --([a-z-]+)/g).flatMap((name) =>
      ['help', ...known].includes(name) ? [] : `${line}: --${name}`,
    );
  };

  const lines = PAGES.flatMap((page) =>
    found(read(page), /(?:^|`|npx |\$\(|[|&$] )raftkv-tui ([a-z][^`#|&)\n]*)/gm),
  );

  expect(lines.length).toBeGreaterThan(100);
  expect(lines.flatMap((line) => mistakes(line.trim()))).toEqual([]);
});

it('shows only npm scripts and benchmarks that exist', () => {
  const { scripts } = JSON.parse(read('package.json'));
  expect(
    PAGES.flatMap((page) => found(read(page), /npm run ([\w:-]+)/g)).filter(
      (name) => !(name in scripts),
    ),
  ).toEqual([]);
  const benchmarks = PAGES.flatMap((page) => found(read(page), /npm run bench -- ([a-z-]+)/g));
  expect(benchmarks.filter((name) => !BENCHMARKS.has(name))).toEqual([]);
});

it('links to every page from the index', () => {
  const linked = found(read('docs/README.md'), /\]\(([^)#]+)/g).map((link) => join('docs', link));
  const isListed = (page: string): boolean =>
    page === 'docs/README.md' || linked.includes(page) || linked.includes(dirname(page));
  expect(MANUAL_PAGES.filter((page) => !isListed(page))).toEqual([]);
});

it('lists every fault in the guide, with its key in the menu', () => {
  const rows = [...read('docs/guides/faults.md').matchAll(/^\| (?:`(.)` )?\| `(\S+)/gm)].map(
    ([, key, verb]) => ({ key, verb }),
  );

  const state = { status: fakeClusterStatus(5), capabilities: new Set(FAULT_CAPABILITIES) };
  const items = [fakeIds(1), fakeIds(2)]
    .flatMap((nodes) => buildFaultMenu(state, nodes))
    .filter(({ group }) => group !== 'cluster');

  expect(items.length).toBeGreaterThan(15);
  for (const { key, line } of items) expect(rows).toContainEqual({ key, verb: line.split(' ')[0] });
  const verbs = found(
    listAvailableCommands('argv', null).map(argvName).join('\n'),
    /^fault (?!heal|undo|ls)(.*)$/gm,
  );

  expect(new Set(rows.map(({ verb }) => verb))).toEqual(new Set(verbs));
});

it('names commits only in the table of stored formats', () => {
  const withCommit = PAGES.flatMap((page) =>
    found(read(page), /^(.*\b(?:c33900a|a5d53e5)\b.*)$/gm),
  );
  expect(withCommit.filter((line) => !/^\| \d \| /.test(line))).toEqual([]);
});

it('has the same code, figures and links in the Chinese README', () => {
  const facts = (page: string): unknown => ({
    blocks: found(read(page), /```\w[^\n]*\n(.*?)```/gs).map((block) =>
      block.replace(/ +#.*/g, ''),
    ),
    code: found(prose(page), /`([^`]+)`/g),
    figures: found(prose(page), /(\d+(?:[.,]\d+)*)/g),
    links: found(prose(page), /\]\((?!README)([^)]+)\)/g),
  });
  expect(facts('README.zh-CN.md')).toEqual(facts('README.md'));
});

it('declares exactly the packages that the source imports, and gives the reason for each in the README', () => {
  const sources = globSync('src/**/*.{ts,tsx}', { cwd: ROOT }).map(read);
  const imported = sources.flatMap((text) =>
    found(text, /(?:from |^import |import\()'((?:@[\w.-]+\/)?\w[\w.-]*)(?:\/[^']*)?'/gm),
  );
  expect(Object.keys(JSON.parse(read('package.json')).dependencies)).toEqual(
    [...new Set(imported)].sort(),
  );
  expect(
    [...new Set(imported)].filter((name) => !read('README.md').includes(`\`${name}\``)),
  ).toEqual([]);
});
