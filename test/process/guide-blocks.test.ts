/**
 * Runs each JavaScript block of the guides as a module in a process of its own. It gets what the
 * text around it assumes, and no import. The blocks with a file name are whole programs, which the
 * tests of the manual's examples run.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { rootCertificates } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { GUIDE_PAGES, readPage } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { needs } from '../support/programs.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { prepareFolder } from './run-examples.ts';

const BLOCKS = GUIDE_PAGES.flatMap((page) =>
  [...readPage(page).matchAll(/^```(?:js|javascript)\n(.*?)^```/gms)].map(([, code = '']) => ({
    page,
    code,
  })),
);
const IMPORT = /^import .*\n/gm;
const TESTING = `(await import('raftkv-tui/testing'))`;

const withClient = (code: string): string => `
  const client = await (await import('raftkv-tui/client')).RaftKvClient.local({ defaultDeadlineMs: 60_000 });
  ${code}
  await client.end();`;

/** A block that keeps running gets SIGTERM, once `work` has ended beside it. */
const asService = (work: string) => (code: string) =>
  withClient(`
    void (async () => { ${work}; process.kill(process.pid, 'SIGTERM'); })();
    ${code}`);

/** The program around a block that contains the text. Any other block gets only a client. */
const SETTINGS: Readonly<Record<string, (code: string) => string>> = {
  'new RaftKvClient(': (code) =>
    `${code} await client.get('greeting', { deadlineMs: 60_000 }); await client.end();`,
  'client.watch(': asService(`await null; await client.put('config/colour', 'red')`),
  '.lead(': asService(
    `for await (const { kv } of client.watch({ key: 'last-run', fromRevision: 1 })) if (kv.version > 1) break`,
  ),
  'lock.fence': (code) =>
    withClient(`const [lock, worker] = [await client.lock('order/7'), 'ann']; ${code}`),
  applyFlags: (code) => withClient(`const applyFlags = () => {}; ${code}`),
  'cluster.fault(': (code) =>
    `const cluster = await ${TESTING}.startCluster({ nodes: 3 }); ${code} await cluster.close();`,
  'startCluster(': (code) => `${code} await cluster.close();`,
  'world.spawn(': (code) => `
    const sendMails = (client) => client.put('mail', 'sent');
    await ${TESTING}.explore(async (world) => { ${code} }, { faults: ['crash'] });`,
};

async function runModule(program: string) {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { cwd, env } = await prepareFolder(cluster.home);
  const { file } = await findCluster({ home: cluster.home, name: 'default' });
  writeFileSync(join(cwd, 'client.token'), `${cluster.token}\n`);
  writeFileSync(join(cwd, 'ca.crt'), rootCertificates[0] ?? '');
  writeFileSync(
    join(cwd, 'block.mjs'),
    program.replace(/wss?:\/\/[^']+/g, file.nodes[0]?.url ?? ''),
  );

  const child = spawn(process.execPath, ['block.mjs'], {
    cwd,
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });

  onTestFinished(() => void child.kill('SIGKILL'));
  const [errors, [exitCode]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  return { exitCode, errors };
}

needsBuild();

it('has a block for each setting', () => {
  expect(
    Object.keys(SETTINGS).filter((part) => !BLOCKS.some(({ code }) => code.includes(part))),
  ).toEqual([]);
});

for (const { page, code } of BLOCKS) {
  const body = code.replace(IMPORT, '').trimStart();
  it(
    `runs and stops cleanly: ${page}, ${body.split('\n')[0]}`,
    code.includes("'etcd'") ? needs('etcd') : {},
    async () => {
      const surround =
        Object.entries(SETTINGS).find(([part]) => body.includes(part))?.[1] ?? withClient;
      expect(await runModule([...(code.match(IMPORT) ?? []), surround(body)].join(''))).toEqual({
        exitCode: 0,
        errors: '',
      });
    },
  );
}

it('exits when the mirror of the service fails', async () => {
  const { code } =
    BLOCKS.find((block) => block.code.includes('applyFlags')) ?? expect.unreachable();
  const program = `
    const applyFlags = () => { throw new Error('The flag is invalid.'); };
    ${code}
    const ended = new Promise((resolve) => flags.signal.addEventListener('abort', resolve));
    await Promise.all([client.put('flags/a', '1'), ended]);`;
  expect(await runModule(withClient(program))).toEqual({ exitCode: 1, errors: '' });
});

it.each([
  ['guide', BLOCKS.find(({ code }) => code.includes('periodMs'))?.code ?? ''],
  ['example', readPage('examples/scheduled-job.mjs')],
])(
  'records the scheduled job of the %s after SIGTERM, and waits quietly for a distant period',
  async (_, code) => {
    const recipe = code.replace(
      /^(?:import |const (?:client|job|periodMs) = |await client\.end).*\n/gm,
      '',
    );

    const program = `
    const timers = await import('node:timers/promises');
    const periodMs = 2 * Date.now();
    let runs = 0;
    const job = async () => { runs += 1; process.emit('SIGTERM'); };
    const sleep = (...args) => { setImmediate(() => process.emit('SIGTERM')); return timers.setTimeout(...args); };
    const setTimeout = sleep;
    for (const instance of [1, 2]) { ${recipe} }
    if (runs !== 1) console.error('The job ran', runs, 'times.');`;

    expect(await runModule(withClient(program))).toEqual({ exitCode: 0, errors: '' });
  },
);

it('overflows no timer in the client with waits of a month', async () => {
  const program = `
    const monthMs = 30 * 86_400_000;
    const options = { deadlineMs: monthMs };
    await client.put('a', '1', { ...options, lease: await client.grantLease(monthMs) });
    for await (const change of client.watch({ key: 'a', fromRevision: 1 }, { ...options, maxOutageMs: monthMs })) break;
    const first = await client.lock('job', { ...options, ttlMs: monthMs });
    const second = client.lock('job', options);
    await client.get('a', options);
    await first.release();
    await (await second).release();`;
  expect(await runModule(withClient(program))).toEqual({ exitCode: 0, errors: '' });
});
