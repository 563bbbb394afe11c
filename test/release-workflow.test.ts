/**
 * Runs the last step of the release workflow against a stand-in for `gh`, which keeps one release
 * in a folder.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

const WORKFLOW = parse(
  readFileSync(join(import.meta.dirname, '../.github/workflows/release.yml'), 'utf8'),
);
const STEP: string = WORKFLOW.jobs.publish.steps.at(-1).run;

const FAKE_GH = `
gh() {
  local state=$(<../state)
  case "$2: $* " in
    view:*isDraft*) echo "$state" ;;
    view:*assets*) ls ../assets ;;
    view:*) [ "$state" != absent ] ;;
    create:*' --draft '*) echo draft >../state ;;
    create:* | edit:*' --draft=false '*) echo published >../state ;;
    upload:*)
      [ "$state" = draft ] || [ "$IS_IMMUTABLE" = false ] || return 1
      [[ "$*" = *--clobber* ]] || [ -z "$(ls ../assets)" ] || return 1
      for word; do [ ! -f "$word" ] || cp "$word" ../assets; done ;;
    *) return 2 ;;
  esac
}`;

/** The contents of each file, by its name. */
type Files = Readonly<Record<string, string>>;

const BUILT: Files = { SHA256SUMS: 'new', 'raftkv-tui-1.0.0.tgz': 'new' };
const EARLIER: Files = { SHA256SUMS: 'old', 'raftkv-tui-1.0.0.tgz': 'old' };
const PARTIAL: Files = { SHA256SUMS: 'old' };

function writeFiles(folder: string, files: Files): void {
  mkdirSync(folder);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

function readFiles(folder: string): Files {
  return Object.fromEntries(
    readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
  );
}

function runStep(
  state: 'absent' | 'draft' | 'published',
  assets: Files,
  { isImmutable = true } = {},
) {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-release-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  writeFileSync(join(root, 'state'), state);
  writeFiles(join(root, 'assets'), assets);
  writeFiles(join(root, 'built'), BUILT);

  const { status, stdout } = spawnSync('bash', ['-ec', `${FAKE_GH}\n${STEP}`], {
    cwd: join(root, 'built'),
    env: {
      PATH: process.env['PATH'],
      GITHUB_REF_NAME: 'v1.0.0',
      IS_IMMUTABLE: String(isImmutable),
    },
    encoding: 'utf8',
  });
  return {
    status,
    stdout,
    state: readFileSync(join(root, 'state'), 'utf8').trim(),
    assets: readFiles(join(root, 'assets')),
  };
}

it('attaches the files before it publishes a new release', () => {
  expect(runStep('absent', {})).toMatchObject({ status: 0, state: 'published', assets: BUILT });
});

it('replaces the files of a draft, and publishes it', () => {
  expect(runStep('draft', PARTIAL)).toMatchObject({ status: 0, state: 'published', assets: BUILT });
});

it.each([true, false])('changes nothing in a second run (immutable: %s)', (isImmutable) => {
  expect(runStep('published', EARLIER, { isImmutable })).toMatchObject({
    status: 0,
    assets: EARLIER,
  });
});

it('attaches the files to a mutable release that was published without any', () => {
  expect(runStep('published', {}, { isImmutable: false })).toMatchObject({
    status: 0,
    assets: BUILT,
  });
});

it.each([true, false])(
  'names the files that a published release lacks (immutable: %s)',
  (isImmutable) => {
    const { status, stdout, assets } = runStep('published', PARTIAL, { isImmutable });
    expect({ status, assets }).toEqual({ status: 1, assets: PARTIAL });
    expect(stdout).toContain('v1.0.0 is published without raftkv-tui-1.0.0.tgz,');
  },
);
