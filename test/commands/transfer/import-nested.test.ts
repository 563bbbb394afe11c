/** YAML, and JSON with --flatten: values are stored as they are written, or nothing is. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { NESTED_LIMITS } from '../../../src/commands/transfer/formats/nested.ts';
import { MIN_THREAD_CHARACTERS } from '../../../src/commands/transfer/formats/yaml-worker.ts';
import { cli, type Run } from '../../cli/fake-io.ts';
import { fakeCluster } from '../fake-cluster.ts';

const dir = mkdtempSync(join(tmpdir(), 'raftkv-nested-'));
afterAll(() => rmSync(dir, { recursive: true }));

async function importFile(
  name: string,
  content: string | Buffer,
  ...flags: string[]
): Promise<Run & { readonly keys: object }> {
  const cluster = fakeCluster();
  writeFileSync(join(dir, name), content);
  const run = await cli(['import', join(dir, name), '--quiet', ...flags], {
    cluster,
    env: { XDG_STATE_HOME: dir },
  });
  return {
    ...run,
    keys: Object.fromEntries([...cluster.store.values()].map(({ key, value }) => [key, value])),
  };
}

const SETTINGS = `version: 1.10
office:
  zip: 01234
  motto: |
    Grüezi
    # mitenand
  rooms:
    - 1
    - a b
  country: no
`;
const KEYS = {
  version: '1.10',
  'office/zip': '01234',
  'office/motto': 'Grüezi\n# mitenand\n',
  'office/rooms': '[1,"a b"]',
  'office/country': 'no',
};

it.each<[string, string | Buffer]>([
  ['crlf.yml', SETTINGS.replaceAll('\n', '\r\n')],
  ['cr.yaml', SETTINGS.replaceAll('\n', '\r')],
  ['NO-LAST-LINE-END.YAML', SETTINGS.trimEnd()],
  ['mark.yaml', `\ufeff${SETTINGS}`],
  ['utf-16le.yaml', Buffer.from(`\ufeff${SETTINGS}`, 'utf16le')],
  ['utf-16be.yaml', Buffer.from(`\ufeff${SETTINGS}`, 'utf16le').swap16()],
  ['wide.yaml', SETTINGS.replaceAll('  ', '    ')],
  ['indented.yaml', SETTINGS.replace(/^(?=.)/gm, '  ')],
  ['tabs.yaml', SETTINGS.replaceAll(': ', ':\t')],
  ['comments.yaml', `# a, b=c\n\n${SETTINGS.replace(/[\d:]$/gm, '$& # note')}# end`],
  ['markers.yaml', `%YAML 1.1\n---\n${SETTINGS}...\n`],
  ['dividers.yaml', `---\n# licence\n---\n${SETTINGS}---\n...\n---`],
  ['large.yaml', SETTINGS + '#'.repeat(MIN_THREAD_CHARACTERS)],
  ['packed.yaml.gz', gzipSync(SETTINGS)],
  [
    'flow.yaml',
    '{version: 1.10, office: {zip: 01234, motto: "Grüezi\\n# mitenand\\n", rooms: [1, a b], country: no}}',
  ],
  [
    'same.json',
    '{"version": 1.10, "office": {"zip": "01234", "motto": "Grüezi\\n# mitenand\\n", "rooms": [1,"a b"], "country": "no"}}',
  ],
])('flattens %s', async (name, content) => {
  const { exit, err, keys } = await importFile(name, content, '--flatten');
  expect([exit, err, keys]).toEqual([0, '', KEYS]);
});

it.each<[string, object]>([
  ['a:\nb: ~\nc: null\nd: {}\ne: []', { a: '', b: '~', c: 'null', d: '{}', e: '[]' }],
  ['{"a": {"b": null, "c": {}}}', { 'a/b': 'null', 'a/c': '{}' }],
  [
    'a: [1.10, -1e3, null, true, 01234, no, ~, True, .5, "1", k: ]',
    { a: '[1.10,-1e3,null,true,"01234","no","~","True",".5","1",{"k":""}]' },
  ],
  ['a: [!!str 1, !!int "2", ! 3]\nb: !!float 1.0', { a: '["1",2,"3"]', b: '1.0' }],
  ['a: &x 1\nb: *x\nc: &x 2\nd: [*x]', { a: '1', b: '1', c: '2', d: '[2]' }],
  [
    'a: &a {x: 1, y: 1}\nb: {x: 3, <<: [*a, {y: 2, z: 2}]}',
    { 'a/x': '1', 'a/y': '1', 'b/x': '3', 'b/y': '1', 'b/z': '2' },
  ],
  [
    '"<<": {a: 1}\n!!merge <<: {b: 2}\n__proto__: {007: x}',
    { '<</a': '1', b: '2', '__proto__/007': 'x' },
  ],
  ['a: "{{ name }}"\nb: Disk {{ name }}', { a: '{{ name }}', b: 'Disk {{ name }}' }],
  ['"\u00a0a": \u00a0x:\u00a0y\nb: |\n  \u3000z', { '\u00a0a': '\u00a0x:\u00a0y', b: '\u3000z\n' }],
  ['---\n# nothing\n', {}],
])('reads %j', async (text, expected) => {
  const { exit, err, keys } = await importFile('a.yaml', text, '--flatten');
  expect([exit, err, keys]).toEqual([0, '', expected]);
});

it('stores a mapping as one value in its own order, and mentions --flatten', async () => {
  const { out, keys } = await importFile('settings', 'db: {b: 1.10, 2: x}', '--format', 'yaml');
  expect([out, keys]).toEqual([expect.stringContaining('--flatten'), { db: '{"b":1.10,"2":"x"}' }]);
});

function chainAliases(levels: number, width: number, first = 'x'): string {
  const lines = Array.from(
    { length: levels },
    (_, i) => `a${i + 1}: &a${i + 1} [${`*a${i}, `.repeat(width)}]\n`,
  );
  return `a0: &a0 ${first}\n${lines.join('')}`;
}

it.each<[string, string, string | Buffer]>([
  ['a.yaml', 'line 2: the file has 2 YAML documents', 'a: 1\n---\nb: 2'],
  ['a.yaml', 'line 2: the file is damaged', 'a: 1\n# com\0\0\0\0'],
  ['a.yaml', 'line 2: the tag "!Ref"', 'a: 1\nb: !Ref x'],
  ['a.yaml', 'line 2: the tag "!!set"', 'a: 1\nb: !!set\n  ? x'],
  ['a.yaml', 'line 3: the tag "!!binary"', '%YAML 1.1\n---\nb: !!binary aGk='],
  ['a.yaml', 'line 2: a template', 'a: 1\nb: {{ name }}'],
  ['a.yaml', 'line 2: a template', 'a: 1\nb: {{ name }}:80'],
  ['a.yaml', 'line 1: a template', '{{- if .on }}\na: 1\n{{- end }}'],
  ['a.yaml', 'line 3: the key "a/b" is already given on line 1', 'a/b: 1\na:\n  b: 2'],
  ['a.yaml', 'line 2: the key "a" is already given on line 1', 'a: {x: 1}\n"a": {y: 1}'],
  ['a.yaml', 'line 2: the mapping has a second merge key', '<<: {a: 1}\n<<: {a: 2}'],
  ['a.yaml', 'line 2: not valid YAML', 'a:\n\tb: 1'],
  ['a.yaml', 'line 1: YAML does not read U+00A0 as a space', 'a:\u00a01\nb: 2'],
  ['a.yaml', 'line 2: YAML does not read U+00A0 as a space', 'db:\n\u00a0\u00a0host: a'],
  ['a.yaml', 'line 3: YAML does not read U+3000 as a space', 'a:\n  b:\n  \u3000c: 1'],
  ['a.yaml', 'line 1: a Markdown code fence', '```yaml\na: 1\n```'],
  ['a.yaml', 'has no anchor', 'a: 1\nb: *.txt'],
  ['a.yaml', 'inside its own anchor', 'a: &a [*a]'],
  ['a.yaml', 'holds a list', '- a'],
  ['a.yaml', 'holds a single value', '<html>Not Found</html>'],
  ['a.yaml', 'line 2: the line is not UTF-8', Buffer.from('a: 1\nb: ü\n', 'latin1')],
  ['a.yaml', 'levels deep', `a: ${'['.repeat(10_000)}`],
  ['a.yaml', 'levels deep', chainAliases(NESTED_LIMITS.depth, 1)],
  ['a.yaml', 'values; split it', chainAliases(10, 10)],
  ['a.yaml', 'characters; split it', chainAliases(4, 10, 'x'.repeat(10_000))],
  ['a.yaml.gz', 'the limit for YAML', gzipSync(`a: ${'x'.repeat(NESTED_LIMITS.fileBytes)}`)],
  ['a.yaml', 'tokens; split it', `a: |\n x${'\n'.repeat(NESTED_LIMITS.tokens)} y`],
  ['a.yaml', 'line 2: not valid YAML', 'a: 1\n]\nb: 2'],
  ['download', '--format yaml', 'error: not found\n'],
  ['a.json', 'line 4: the key "a/b" is already given on line 1', '{"a/b": 1,\n"a":\n{\n"b": 2}}'],
  ['a.json', 'line 2: the key "a" is already given', '{"a": {"x": 1},\n"a": {"y": 1}}'],
  ['a.json', 'the value of "b/c" is not JSON', '{"a": 1, "b": {"c": no}}'],
  ['a.json', 'ends in the middle', '{"a": 1, "b": {"c": 2}'],
  ['a.json', 'levels deep', '{"a":'.repeat(100)],
  ['a.json', 'needs an object', '[{"key": "a", "value": 1}]'],
  ['a.env', '--flatten is for YAML and JSON', 'A=1'],
])('writes nothing of %s: %s', async (name, cause, content) => {
  const { exit, err, keys } = await importFile(name, content, '--flatten', '--skip-bad');
  expect([exit > 0, err, keys]).toEqual([true, expect.stringContaining(cause), {}]);
});

it('does not print the file if the environment has LOG_STREAM', async () => {
  vi.stubEnv('LOG_STREAM', 'deployments');
  using print = vi.spyOn(console, 'dir');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { keys } = await importFile('a.yaml', 'password: secret');
  expect([keys, print.mock.calls, process.env['LOG_STREAM']]).toEqual([
    { password: 'secret' },
    [],
    'deployments',
  ]);
});

describe('--document', () => {
  const PROFILES =
    '---\n---\ndb: {password: secret}\n---\n# empty\n---\n\nprofile: prod\ndb: {host: b}\n---\nb: !Ref x\n---\nsecret\n';
  const LIST =
    '1 (line 3, first key "db"), 2 (line 8, first key "profile"), 3 (line 11, first key "b"), 4 (line 13, a single value)';

  it.each([0, MIN_THREAD_CHARACTERS])(
    'reads only that document, with %i characters of comment',
    async (length) => {
      const { exit, keys } = await importFile(
        'a.yaml',
        PROFILES + '#'.repeat(length),
        '--flatten',
        '--document',
        '2',
      );
      expect([exit, keys]).toEqual([0, { profile: 'prod', 'db/host': 'b' }]);
    },
  );

  it.each([
    ['a.yaml', PROFILES, [], `choose one with --document N: ${LIST};`],
    ['a.yaml', PROFILES, ['--document', '5'], `has 4 YAML documents: ${LIST};`],
    ['a.yaml', PROFILES, ['--document', '3'], 'line 11: the tag "!Ref"'],
    ['a.yaml', PROFILES, ['--document', '0'], '--document cannot be "0"'],
    ['a.yaml', 'a: 1\n---\n]\n---\nb: 2', ['--document', '1'], 'line 3: not valid YAML'],
    ['a.yaml', '---\n', ['--document', '1'], 'has 0 YAML documents;'],
    ['a.json', '{"a": 1}', ['--document', '1'], '--document is for YAML'],
  ])('refuses %s with %j and %j, and shows no value', async (name, content, flags, cause) => {
    const { exit, err, keys } = await importFile(name, content, ...flags);
    expect([exit > 0, err, keys]).toEqual([true, expect.stringContaining(cause), {}]);
    expect(err).not.toContain('secret');
  });

  it('refuses to be repeated, while other flags take their last value', async () => {
    const flags = ['--prefix', 'x/', '--prefix', 'y/', '--document', '1'];
    const content = 'a: 1\n---\nb: 2';
    expect((await importFile('a.yaml', content, ...flags)).keys).toEqual({ 'y/a': '1' });

    const { exit, err, keys } = await importFile('a.yaml', content, ...flags, '--document=2');
    expect([exit, err, keys]).toEqual([
      2,
      expect.stringMatching(/never merged.*own --prefix/s),
      {},
    ]);
  });
});

it.each([
  ['a.yaml', `a: "\${X}"`, ['variable']],
  ['a.yaml', 'a: <%= x %>', ['variable']],
  ['a.yaml', "a: '{{ x }}'", ['variable']],
  ['a.yaml', 'a: ["{{ x }}"]', ['list', 'variable']],
  ['a.yaml', 'a: ~', ['null']],
  ['a.yaml', 'a: "~"\nb: 5$ {x}\nc: [{d: {e: 1}}]', ['list']],
  ['a.json', `{"a": "\${X}", "b": null, "c": "null"}`, ['variable', 'null']],
  ['a.properties', `a=\${X}`, ['variable']],
  ['a.env', 'A="{{ x }}"', ['variable']],
])('remarks on %s with %j', async (name, content, kinds) => {
  const { out } = await importFile(
    name,
    content,
    '--json',
    ...(name === 'a.json' ? ['--flatten'] : []),
  );
  expect(JSON.parse(out).remarks).toMatchObject(kinds.map((kind) => ({ kind, records: 1 })));
});

it.each([
  ['db: {host: a}', '--flatten --prefix shop', 2, /"shopdb\/host"\n.*--prefix=?.?shop\//s],
  ['db: {host: a}', '--flatten --prefix shop --dry-run', 2, /"shopdb\/host"/],
  ['port: 1', '--prefix config/shop', 2, /"config\/shopport"/],
  ['/port: 1', '--prefix config/shop', 0, /^$/],
  ['42: a', '--prefix user', 2, /"user42"/],
  ['port: 1', '--flatten --prefix SHOP_', 0, /^$/],
  ['', '--flatten --prefix shop', 0, /^$/],
])(
  'refuses a missing slash only where it is due: %j with %s',
  async (content, flags, exit, cause) => {
    const run = await importFile('a.yaml', content, '--quiet', ...flags.split(' '));
    expect(run).toMatchObject({ exit, err: expect.stringMatching(cause) });
  },
);
