import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { InvariantViolation } from '../../src/base/assert.ts';
import { isNonUtf8ByteText, textToBytes } from '../../src/base/byte-text.ts';
import { ClusterError } from '../../src/base/cluster-error.ts';
import { RpcError } from '../../src/base/errors.ts';
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { flagHelp } from '../../src/cli/help.ts';
import { argvName } from '../../src/commands/command.ts';
import { listFlags } from '../../src/commands/flag.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import type { CliDriverOptions, ClusterTarget } from '../../src/commands/terminal/io.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { clusterStatusOf, fakeCluster, faultOf } from '../commands/fake-cluster.ts';
import { cli, type Run } from './fake-io.ts';

const visible = [
  'fault',
  ...listAvailableCommands('argv', null).flatMap((spec) =>
    spec.isHidden === true ? [] : argvName(spec),
  ),
];
const termsOf = (help: string): string[] =>
  [...help.matchAll(/^ {2}(\S.*?) {2}/gm)].map(([, term = '']) => term);

describe('help', () => {
  it('fits 80x24 above the next prompt, and begins with start', async () => {
    const run = await cli([]);
    const lines = run.out.trimEnd().split('\n');
    expect(run.exit).toBe(0);
    expect(lines.length).toBeLessThan(24);
    expect(lines.filter((line) => line.length > 80 && !line.startsWith('Manual: '))).toEqual([]);
    const listed = termsOf(run.out).map((term) => term.split(' ')[0]);
    expect(listed[0]).toBe('start');
    expect([...visible, 'help']).toEqual(expect.arrayContaining(listed));
    for (const argv of [['--help'], ['-h'], ['help']]) expect(await cli(argv)).toEqual(run);
  });

  it('lists every command and global option once with --all, in 80 columns', async () => {
    const { out } = await cli(['help', '--all']);
    const flags = listFlags(GLOBAL_FLAGS).map((flag) => flagHelp(flag).term);
    expect(termsOf(out).sort()).toEqual(
      [...visible.filter((path) => path !== 'fault'), ...flags].sort(),
    );
    expect(out.split('\n').filter((line) => line.length > 80)).toEqual([]);
  });

  it('divides that list into topics, which the overview names and which hide no command', async () => {
    const topics = /^Topics: (.*)$/m.exec((await cli([])).out)?.[1]?.split(', ') ?? [];
    const pages = await Promise.all(topics.map((topic) => cli(['help', topic])));
    expect(pages.flatMap(({ out }) => termsOf(out))).toEqual(
      termsOf((await cli(['help', '--all'])).out),
    );
    for (const topic of topics) expect((await cli([topic, '--help'])).out).toContain('Topics: ');
  });

  it.each([
    ['help put', 'put --help'],
    ['help set', 'put --help'],
    ['help put --json', 'put --help'],
    ['help fault', 'fault --help'],
    ['help fault kill', 'fault kill --help'],
    ['help kill', 'fault kill --help'],
  ])('answers %s like %s', async (line, same) => {
    expect(await cli(line.split(' '))).toEqual(await cli(same.split(' ')));
  });

  it('names the pages of the manual on a topic that is not a command', async () => {
    expect(await cli(['help', 'install'])).toMatchObject({
      exit: 0,
      out: expect.stringContaining('/docs/start/install.md\n'),
    });

    expect((await cli(['help', '../start/install.md#use-one-file'])).out).toMatch(
      /docs\/start\/install\.md\n$/,
    );

    expect((await cli(['help', 'manual'])).out).toMatch(/docs\/README\.md\n$/);
    expect((await cli(['help', 'client'])).out).toMatch(
      /guides\/client\.md\n.*reference\/client\.md\n$/,
    );

    for (const link of ['docs/guides/faults.md', '../guides/faults.md']) {
      expect((await cli(['help', link])).out).toMatch(/:\n.*\/docs\/guides\/faults\.md\n$/);
    }
  });

  it('says which commands and options apply only to etcd', async () => {
    const rows = (await cli(['help', 'etcd'])).out.replace(/\n {3,}/g, ' ').split('\n');
    const marked = termsOf(rows.filter((row) => row.includes('(etcd only')).join('\n')).map(
      (term) => term.split(' ')[0],
    );
    expect(marked.join(' ')).toBe(
      'snapshot defragment disarm --engine --cert --key --user --password-file --insecure-skip-tls-verify',
    );
  });

  it('explains the global flags that the examples of a command use, and no others', async () => {
    const { out } = await cli(['attach', '--help']);
    expect([out.includes('\n  --engine '), out.includes('\n  --no-color')]).toEqual([true, false]);
  });

  it.each(visible)('%s --help has examples', async (path) => {
    const run = await cli([...path.split(' '), '--help']);
    expect(run.exit).toBe(0);
    expect(run.out).toContain(`Usage: raftkv-tui ${path}`);
    expect(run.out).toMatch(/Examples:\n {2}raftkv-tui /);
  });

  it('prints the version', async () => {
    expect((await cli(['--version'])).out).toMatch(/^\d+\.\d+\.\d+\n$/);
  });
});

describe('start-up', () => {
  it('loads the console and network modules only when needed', () => {
    const seen = new Set<string>();
    const visit = (file: string): void => {
      if (seen.has(file)) return;
      seen.add(file);
      if (!file.startsWith('/')) return;
      const text = readFileSync(file, 'utf8').replace(/import type [^;]*;/g, '');
      for (const [, target = ''] of text.matchAll(/^(?:import|export)[^;]*?from '([^']+)';/gm)) {
        visit(target.startsWith('.') ? resolve(dirname(file), target) : target);
      }
    };

    visit(resolve(import.meta.dirname, '../../src/cli/program.ts'));
    const packages = [...seen].filter((each) => !each.startsWith('/') && !each.startsWith('node:'));
    // The build keeps only the function for byte-order marks from the first of these.
    expect(packages.sort()).toEqual([
      '@exodus/bytes/encoding-lite.js',
      'commander',
      'damerau-levenshtein',
    ]);

    // Commands use these small modules, which open no socket and start no process.
    const allowed = /\/(?:connect-problem|client-name|etcd-data-lost|active-fault)\.ts$/;
    const ofCluster = ['launch', 'processes', 'faults'].map((name) => `hosting/local/${name}`);

    for (const name of [
      'console',
      'protocol/connection',
      'store/net',
      'store/node',
      'store/offline',
      'drivers/native',
      ...ofCluster,
    ]) {
      const folder = resolve(import.meta.dirname, '../../src', name);
      expect(existsSync(folder), `src/${name} has moved`).toBe(true);
      expect
        .soft([...seen].filter((each) => each.startsWith(`${folder}/`) && !allowed.test(each)))
        .toEqual([]);
    }
  });
});

describe('a remote cluster', () => {
  const ELSEWHERE = ['--url', 'ws://127.0.0.1:1/', '--token-file', 'token'];
  const BY_URL =
    'attach backup bench can-stop cas claim clients cluster compact copy defragment del diff disarm doctor elect export get history import keys lease lock locks member nodes put range refill rename revert search sh snapshot status sync transfer trust txn usage watch why'.split(
      ' ',
    );
  const commands = listAvailableCommands('argv', null).map(
    (spec) =>
      [argvName(spec), spec.params.filter(({ required }) => required).map(() => 'n1')] as const,
  );

  it.each(commands.filter(([path]) => !BY_URL.includes(path)))(
    '%s refuses --url instead of acting here',
    async (path, words) => {
      const opened: (ClusterTarget & CliDriverOptions)[] = [];
      const run = await cli([...path.split(' '), ...ELSEWHERE, '--yes', ...words], {}, opened);
      const advice = `If ${path} accepts --url, add it to BY_URL`;
      expect([run.exit, opened], advice).toEqual([2, []]);
      expect(run.err, advice).toContain(`${path} cannot be used with --url`);
      if (path === 'restore' || path === 'recover') {
        expect(run.err).toMatch(/add --live to work on running nodes\n$/);
      } else if (['certificate', 'env', 'renew', 'token'].includes(path)) {
        expect(run.err).toContain('--cluster ./FOLDER');
      } else {
        for (const name of [...BY_URL, 'recover --live', 'restore --live']) {
          expect(run.err).toMatch(new RegExp(`use a command that accepts it: .*\\b${name}\\b`));
        }
      }
    },
  );

  it('is reached by all other commands', async () => {
    const found = commands.map(([path]) => path).filter((path) => BY_URL.includes(path));
    expect(found.toSorted()).toEqual(BY_URL);
    const opened: (ClusterTarget & CliDriverOptions)[] = [];
    expect((await cli(['get', 'k', ...ELSEWHERE], {}, opened)).exit).toBe(3);
    expect(opened).toMatchObject([{ urls: ['ws://127.0.0.1:1/'], tokenFile: 'token' }]);
  });

  it('is not forgotten when only its token or its authorities are named, or a cluster here as well', async () => {
    for (const argv of [
      ['put', 'k', 'ws://x', '--token-file', 'token'],
      ['rm', '--yes', '--ca', 'ca.pem'],
      ['attach', 'demo', ...ELSEWHERE],
    ]) {
      const opened: (ClusterTarget & CliDriverOptions)[] = [];
      const run = await cli(argv, {}, opened);
      expect([run.exit, opened]).toEqual([2, []]);
      expect(run.err).toMatch(/needs --url|one cluster name, or URLs/);
    }
  });
});

describe('invalid arguments', () => {
  it.each([
    [['gte', 'k'], /unknown command 'gte' \(did you mean get\?\)/],
    [['help', 'recovry'], /unknown command or topic "recovry"\n {2}did you mean recovery/],
    [['help', 'theme'], /theme works in the console/],
    [['del'], /del needs KEY/],
    [['retry'], /retry works in the shell/],
    [['theme', 'dark'], /theme works in the console/],
    [['simulate', '--given-up', 'x'], /--given-up cannot be/],
    [['put', 'k'], /missing required argument 'value'/],
    [['put', 'k', 'v', 'w'], /too many arguments/],
    [['get', 'k', '--consistency', 'soon'], /choose linearizable, lease, stale/],
    [['put', 'k', '-x'], /put -- before a value/],
    [['lock', 'jobs', 'sh', '-c', 'true'], /: raftkv-tui lock jobs -- sh -c true$/m],
    [['lock', 'jobs', 'ls', '-d', '--cluster', 'prod'], /put the flags of lock first, and --/],
    [['range', '--limit', 'many'], /cannot be "many"/],
    [['fault', 'kill', 'n9'], /there is no node "n9"/],
    [['kill', 'n1'], /unknown command 'kill'\n {2}raftkv-tui fault kill n1/],
    [['restart', '--cluster', 'demo'], /see raftkv-tui fault restart --help/],
    [['heal'], /\n {2}raftkv-tui fault heal\n/],
    [['--cluster', 'demo'], /a command is missing\n {2}see raftkv-tui --help/],
    [['logs', 'n1'], /NODE\/node\.log/],
    [['backup', 'verify', 'x'], /did you mean --verify\?/],
    [['member', 'delete', 'n1'], /did you mean remove\?/],
    [['bench', '--mix', 'x'], /--mix cannot be "x"/],
    [['completion', 'tcsh'], /the shell cannot be "tcsh"/],
    [['fault', 'kil', 'n1'], /there is no fault "kil"\n {2}did you mean kill\?/],
    [['fault', 'pasue', 'n1', '--for', '2s'], /did you mean pause\?/],
    [['fault', 'transfer', 'n1'], /leave out the word fault: raftkv-tui transfer/],
    [['help', 'fault', 'kil'], /did you mean kill\?/],
    [['help', 'instal'], /did you mean install\?/],
    [['--cluster', 'put', 'isolat', 'n1'], /did you mean fault isolate\?/],
    [['install'], /unknown command 'install'\n {2}see raftkv-tui help install/],
    [['get', 'k', '--clustr=demo'], /did you mean --cluster\?\)\n {2}see raftkv-tui get --help\n/],
    [['fault', 'kill', 'n1', '-for', '2s'], /did you mean --for/],
    [['--verison'], /did you mean --version\?/],
    [['get', 'k', '--consistency', 'stael'], /did you mean stale\?/],
    [['learn', 'try-figur-8'], /did you mean try-figure-8\?/],
    [['torture', '--faults', 'kill,netwrok'], /did you mean network\?/],
    [['torture', '--operator', '--procedures', 'replce'], /did you mean replace\?/],
    [['import', '/nonexistent/file'], /cannot read/],
    [['attach', 'a', 'b'], /one cluster name, or URLs/],
    [['start', '12'], /1 to 9/],
    [['rm', '--home', '/nonexistent'], /There is no cluster/],
  ])('%j', async (argv, message) => {
    const run = await cli(argv);
    expect(run.exit).toBe(argv[0] === 'rm' ? 1 : 2);
    expect(run.err).toMatch(message);
    // A wrong number of arguments also gets the command's summary and examples.
    expect(
      run.err.replace(/^.*\n {2}Examples:\n( {4}.*\n)+/m, '').split('\n').length,
    ).toBeLessThanOrEqual(3);
    expect(run.err).not.toContain('    at ');
    expect(run.out).toBe('');
  });

  it('is JSON on standard output when JSON was asked for', async () => {
    const run = await cli(['put', 'k', '--json']);
    expect(run).toMatchObject({ exit: 2, err: '' });
    expect(JSON.parse(run.out)).toMatchObject({ error: { kind: 'USAGE', outcome: 'definite' } });
  });

  it('shows a stack trace only in debug mode', async () => {
    const run = await cli(['attach', 'a', 'b'], { env: { RAFTKV_DEBUG: '1' } });
    expect(run.err).toContain('    at ');
  });

  it.each([
    [new TypeError('x is not a function'), true],
    [new InvariantViolation('unreachable'), true],
    [new ClusterError('The cluster is stopped.'), false],
  ])('names RAFTKV_DEBUG only if it may be a bug: %s', async (error, isBug) => {
    const get = (env: Record<string, string>): Promise<Run> => {
      const cluster = fakeCluster();
      vi.spyOn(cluster.kv, 'get').mockRejectedValue(error);
      return cli(['get', 'k'], { cluster, env });
    };

    const plain = await get({});
    expect(plain).toMatchObject({ exit: 1, out: '', err: expect.stringContaining(error.message) });
    expect(plain.err.includes('RAFTKV_DEBUG=1')).toBe(isBug);
    expect(plain.err).not.toContain('    at ');

    const debug = await get({ RAFTKV_DEBUG: '1' });
    expect([debug.exit, debug.err.includes('    at ')]).toEqual([1, isBug]);
  });
});

it.each(['backup', 'export', 'import'])(
  '%s says at once that it waits for a stopped cluster',
  async (command) => {
    const input = '{"key":"a","value":"1"}\n';
    const stopped = fakeCluster(
      clusterStatusOf(2, { states: { n1: 'down', n2: 'down' }, leader: null }),
    );
    expect((await cli([command, '-'], { cluster: stopped, input })).err).toMatch(
      /^No node of 'test' runs, .*raftkv-tui start/,
    );
    expect((await cli([command, '-'], { input })).err).not.toContain('No node');
  },
);

describe('one-shots', () => {
  it('fail at once with advice if no node runs, and send nothing', async () => {
    const states = { n1: 'down', n2: 'down' } as const;
    const stopped = fakeCluster(clusterStatusOf(2, { states, leader: null }));
    for (const argv of [
      ['get', 'k'],
      ['put', 'k', 'v'],
    ]) {
      const run = await cli(argv, { cluster: stopped });
      expect(run).toMatchObject({ exit: 4, out: '' });
      expect(run.err).toContain("No node of 'test' runs");
      expect(run.err).toContain('raftkv-tui start');
    }

    expect(stopped.store.size).toBe(0);
    const half = fakeCluster(clusterStatusOf(2, { states: { n1: 'down' } }));
    expect((await cli(['put', 'k', 'v'], { cluster: half })).exit).toBe(0);
  });

  it('print text to a pipe, and JSON in the documented shapes', async () => {
    const cluster = fakeCluster();
    // An entry without a revision makes the index differ from the revision.
    await cluster.kv.delete('absent');
    expect(await cli(['put', 'user:1', 'ann'], { cluster })).toMatchObject({
      exit: 0,
      out: 'OK\n',
      err: '',
    });

    expect(JSON.parse((await cli(['put', 'user:2', 'bo', '--json'], { cluster })).out)).toEqual({
      revision: 2,
      index: 3,
      term: 3,
    });

    expect((await cli(['get', 'user:1'], { cluster })).out).toBe('ann');
    expect(JSON.parse((await cli(['--json', 'get', 'user:1'], { cluster })).out)).toEqual({
      key: 'user:1',
      value: 'ann',
      createRevision: 1,
      modRevision: 1,
      version: 1,
    });

    const range = JSON.parse(
      (await cli(['range', '--prefix', 'user:', '--limit', '1', '--json'], { cluster })).out,
    );

    expect(range).toMatchObject({ count: 2, more: true, revision: 2, kvs: [{ key: 'user:1' }] });
    expect((await cli(['scan', '--keys-only', '--reverse'], { cluster })).out).toBe(
      'user:2\nuser:1\n',
    );

    expect(await cli(['cas', 'user:1', 'x', 'y'], { cluster })).toMatchObject({ exit: 3 });
    expect(await cli(['delete', 'user:1'], { cluster })).toMatchObject({ exit: 0, out: '1\n' });
    expect(await cli(['get', 'user:1'], { cluster })).toMatchObject({
      exit: 3,
      out: '',
      err: '(nil)\n',
    });

    expect(cluster.closed).toBe(true);
  });

  it('quote and escape on a terminal', async () => {
    const cluster = fakeCluster();
    await cluster.kv.put('k', 'red\x1b[31m\n');
    const run = await cli(['get', 'k', '--no-color'], { cluster, tty: true });
    expect(run.out.split('\n')[0]).toBe('"red\\x1b[31m\\n"');
    expect(run.out).not.toContain('\x1b');
    expect((await cli(['get', 'k'], { cluster, tty: true })).out).toContain('\x1b[2m');
    expect(
      (await cli(['get', 'k'], { cluster, tty: true, env: { NO_COLOR: '1' } })).out,
    ).not.toContain('\x1b');
  });

  it('put reads standard input for -', async () => {
    const cluster = fakeCluster();
    await cli(['put', 'k', '-'], { cluster, input: 'line\né' });
    expect(cluster.store.get('k')?.value).toBe('line\né');
    expect(
      await cli(['put', 'k', '-'], { cluster, input: Buffer.alloc(1_048_577, 97) }),
    ).toMatchObject({ exit: 2 });
    await cli(['put', 'k', '--', '--json'], { cluster });
    expect(cluster.store.get('k')?.value).toBe('--json');
  });

  it('keeps a value of any bytes, and shows it by type and size', async () => {
    const cluster = fakeCluster();
    const status = Buffer.from('\x89PNG\r\n\x1a\n\0\xff\xc3', 'latin1');
    expect(await cli(['put', 'logo', '-'], { cluster, input: status })).toMatchObject({ exit: 0 });
    const get = await cli(['get', 'logo'], { cluster });
    expect(textToBytes(get.out)).toEqual(status);
    const shown = '(PNG image, 11 B)';
    const argvs = [
      ['get', 'logo'],
      ['get', 'logo', '-w', 'table'],
      ['range'],
      ['history', 'logo'],
      ['watch', 'logo'],
    ];

    for (const argv of argvs) {
      const { out } = await cli(argv, { cluster, tty: true });
      expect(out, argv.join(' ')).toContain(shown);
      expect(isNonUtf8ByteText(out) || out.includes('\0'), argv.join(' ')).toBe(false);
      const json = await cli([...argv.slice(0, 2), '--json'], { cluster });
      expect(json.out, argv.join(' ')).toContain(`"value":"",`);
      expect(json.out, argv.join(' ')).toContain(`"base64":"${status.toString('base64')}"`);
    }

    const cas = await cli(['cas', 'logo', 'a', 'b', '--json'], { cluster });
    expect(JSON.parse(cas.out)).toEqual({
      swapped: false,
      current: '',
      base64: status.toString('base64'),
      revision: 1,
    });

    expect((await cli(['cas', 'logo', 'a', 'b'], { cluster, tty: true })).out).toContain(
      `the value is ${shown}`,
    );
  });

  it('report an unknown outcome as unknown', async () => {
    const cluster = fakeCluster();
    cluster.failWith = new RpcError('UNKNOWN_OUTCOME');
    const run = await cli(['put', 'k', 'v'], { cluster });
    expect(run.exit).toBe(4);
    expect(run.err).toMatch(/^raftkv-tui: \(unknown\) .*\n {2}read the key before/);
    cluster.failWith = new RpcError('NO_QUORUM');
    const json = await cli(['put', 'k', 'v', '--json'], { cluster });
    expect(json.exit).toBe(4);
    expect(JSON.parse(json.out)).toMatchObject({
      error: { kind: 'NO_QUORUM', outcome: 'definite' },
    });
  });

  it('explain an overload without blaming the caller', async () => {
    const cluster = fakeCluster();
    cluster.failWith = new RpcError('OVERLOADED');
    const { err } = await cli(['put', 'k', 'v'], { cluster });
    expect(err).toContain('clients shows');
    expect(err).not.toMatch(/retryAfterMs|send fewer/);
  });

  it('reach faults and the cluster', async () => {
    const cluster = fakeCluster(clusterStatusOf(5, { leader: 'n3' }));
    await cli(['fault', 'kill', 'leader', '--for', '10s'], { cluster });
    await cli(['fault', 'partition', 'n1,n2', '/', 'n3,n4,n5'], { cluster });
    await cli(['fault', 'link', 'n1', 'n2', '--drop', '0.5', '--both'], { cluster });
    await cli(['fault', 'heal'], { cluster });
    await cli(['elect', 'n1'], { cluster });
    expect(cluster.actions).toMatchObject([
      { type: 'kill', nodes: ['n3'], forMs: 10_000 },
      {
        type: 'partition',
        groups: [
          ['n1', 'n2'],
          ['n3', 'n4', 'n5'],
        ],
      },
      { type: 'link', drop: 0.5, bothWays: true },
      { type: 'heal', fault: null },
      { type: 'campaign', node: 'n1' },
    ]);

    expect((await cli(['fault', 'ls'], { cluster })).out).toBe('no faults are active\n');
    const status = JSON.parse((await cli(['status', '--json'], { cluster })).out);
    expect(status).toMatchObject({ cluster: 'test', leader: 'n3', term: 3 });
    expect(Object.keys(status.nodes[0])).toEqual(
      expect.arrayContaining([
        'id',
        'url',
        'pid',
        'state',
        'role',
        'term',
        'lastIndex',
        'commitIndex',
        'appliedIndex',
        'keys',
      ]),
    );
  });

  it('take global options before and after the command', async () => {
    const opened: (ClusterTarget & CliDriverOptions)[] = [];
    await cli(['--cluster', 'a', 'get', 'k', '--home', '/h'], {}, opened);
    await cli(['fault', '--cluster', 'b', 'ls', '--home', '/i'], {}, opened);
    await cli(
      ['status', '--url', 'ws://x:1', '--url', 'ws://y:2', '--token-file', 't'],
      {},
      opened,
    );

    await cli(['get', 'k'], { env: { RAFTKV_HOME: '/from-env' } }, opened);
    expect(opened).toMatchObject([
      { cluster: 'a', home: '/h', watch: false },
      { cluster: 'b', home: '/i' },
      { urls: ['ws://x:1', 'ws://y:2'], tokenFile: 't' },
      { cluster: 'default', home: '/from-env' },
    ]);
  });
});

describe('sh', () => {
  it('runs one line, or many from a pipe', async () => {
    const cluster = fakeCluster();
    expect(await cli(['sh', '-c', 'put k "a b"'], { cluster })).toMatchObject({
      exit: 0,
      out: 'OK\n',
    });

    const run = await cli(['sh', '--keep-going'], {
      cluster,
      input: '# a remark\nget k\nget none\nbogus\nget k\nquit\nput never 1\n',
    });

    expect(run.out).toBe('a b\na b\n');
    expect(run.exit).toBe(2);
    expect(run.err).toContain('there is no command "bogus"');
    expect(cluster.store.has('never')).toBe(false);
  });

  it('remembers an earlier refusal within a script', async () => {
    const cluster = fakeCluster();
    cluster.failWith = new RpcError('OVERLOADED');
    const run = await cli(['sh', '--keep-going'], { cluster, input: 'put a 1\nwhy refused\n' });
    expect(run.out).toContain("The node's queue was full");
  });

  it('advises to free or raise a limit of watches, not to send fewer requests', async () => {
    const cluster = fakeCluster();
    cluster.failWith = new RpcError('OVERLOADED', {
      detail: 'n1 has reached its limit',
      reason: 'client-limit',
    });
    expect((await cli(['get', 'a'], { cluster })).err).toContain(
      'close unused clients and watches, or raise the limit',
    );
  });

  it('does not announce a new member that is refused', async () => {
    const cluster = fakeCluster();
    Object.assign(cluster, { actionGroups: [...(cluster.actionGroups ?? []), 'member-changes'] });
    cluster.act = () =>
      Promise.reject(new RpcError('MEMBERSHIP_REFUSED', { detail: 'n9 was a member before.' }));
    const { err } = await cli(['member', 'add', 'n9'], { cluster });
    expect(err).toContain('n9 was a member before');
    expect(err).not.toContain('joins');
  });

  it('lists the faults that outlive a script, and how to heal them', async () => {
    const cluster = fakeCluster();
    let faults = [faultOf(1, 'kill', 'kill n5', ['n5'])];
    let last = 1;
    cluster.status = () => clusterStatusOf(5, { faults });
    const timed = { ...faultOf(1_000, 'pause', 'pause n4', ['n4']), until: 9 };
    cluster.act = async ({ type }) => {
      last += 1;
      if (type === 'link') {
        faults = [...faults, faultOf(last, 'link', 'link n1 n2 --drop 1', ['n1', 'n2'])];
      } else {
        faults = type === 'pause' ? [...faults, timed] : faults.slice(0, 1);
      }
      return { text: `did ${type}`, fault: null };
    };

    const told = async (input: string, ...more: readonly string[]) =>
      (await cli(['sh', ...more], { cluster, input })).err;
    expect(await told('cut n1 n2\nheal\n')).toBe('');
    expect(await told('pause n4 --for 10s\n')).toBe('');
    expect(await told('heal\ncut n1 n2\n', '--quiet')).toBe('');
    expect(await told('heal\ncut n1 n2\n')).toBe(
      'fault 8 (cut n1 n2) stays active. To end it: raftkv-tui fault heal 8\n',
    );

    expect(await told('cut n1 n2\ncut n1 n2\n', '--cluster', 'demo')).toBe(
      'faults 9 (cut n1 n2), 10 (cut n1 n2) stay active. To end all: raftkv-tui fault heal --cluster demo\n',
    );
  });

  it('gives one JSON document for each line', async () => {
    const run = await cli(['sh', '--json'], { input: 'put a 1\nget a\nnope\n' });
    const documents = run.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(documents).toMatchObject([
      { revision: 1 },
      { value: '1' },
      { error: { kind: 'USAGE' } },
    ]);
  });
});

it('leaves no signal handler behind when bench refuses its options', async () => {
  const before = process.listenerCount('SIGHUP');
  expect((await cli(['bench', '--connections', '0'])).exit).toBe(2);
  expect(process.listenerCount('SIGHUP')).toBe(before);
});

describe('habits of etcdctl and redis-cli', () => {
  it.each([
    ['GET app/a', 0, '1'],
    ['get app/a --rev=0', 0, '1'],
    ['--command-timeout=3s get app/ --prefix --order DESCEND', 0, 'app/b\t2\napp/a\t1\n'],
    ['get app/ --prefix --bogus 7', 2, "unknown option '--bogus'"],
    ['put b 1 --node n4', 2, "sh -c 'at NODE COMMAND'"],
    ['@n4 put b 1', 2, "sh -c 'at NODE COMMAND'"],
    ['del app/ --prefix --prev-kv', 2, "txn 'get KEY' 'del KEY'"],
    ['put app/a 2 --lease=0', 0, 'OK'],
    ['-h 10.0.0.7 get app/a', 2, '--url ws://HOST:PORT'],
    ['ping', 0, 'leads'],
    ['del app/*', 3, 'raftkv-tui del --prefix app/'],
    ['watch app/a -- echo hi', 2, 'use a pipe: raftkv-tui watch app/a | '],
    ['watch --prefix app/ -- cmd a', 2, 'use a pipe: raftkv-tui watch --prefix app/ | '],
    [
      'watch --cluster demo --previous --prefix=a&b --limit 2 -- cmd a',
      2,
      "raftkv-tui watch --prefix 'a&b' --previous --limit 2 --cluster demo | ",
    ],
    ['watch --previous -- cmd a', 2, 'use a pipe: raftkv-tui watch KEY --previous | '],
  ])('answers %s', async (line, exit, text) => {
    const cluster = fakeCluster();
    await cluster.kv.put('app/a', '1');
    await cluster.kv.put('app/b', '2');
    const run = await cli(line.split(' '), { cluster });
    expect([run.exit, run.out + run.err]).toEqual([exit, expect.stringContaining(text)]);
  });

  it('points to the folder that a cluster name was meant as', async () => {
    await expect(findCluster({ home: '/nonexistent', name: 'docs' })).rejects.toThrow(
      '--cluster ./docs',
    );
    await expect(findCluster({ home: '/nonexistent', name: 'prod' })).rejects.toThrow(
      'raftkv-tui start --cluster prod',
    );
  });
});
