/**
 * Troubles that are caused without the fault commands, and an operator who follows printed remedies
 * to the letter.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import {
  createCertificateAuthority,
  issueNodeCertificate,
} from '../../src/hosting/system/certificates.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { removeLiveFolder } from '../support/live-folder.ts';
import { IDS, type Site } from './blind-site.ts';

/** The leader, and the two followers. */
export interface Roles {
  readonly leader: string;
  readonly one: string;
  readonly two: string;
}

export interface Trouble {
  readonly name: string;
  readonly needsRoot?: true;
  readonly isOnlyInDoctor?: true;
  /** Causes the trouble, and returns the nodes that the finding must name. */
  readonly cause: (site: Site, roles: Roles) => readonly string[] | Promise<readonly string[]>;
  readonly kind: string;
  /** In the finding, and on the console's first screen. */
  readonly says: RegExp;
  readonly exit: 0 | 1 | 4;
}

const LEFTOVER = 'leftover';
const MOVED_FILES = ['node.json', 'members.json', 'node.crt', 'node.key'];

const othersOf = (id: string): readonly string[] => IDS.filter((other) => other !== id);

function isolate(site: Site, id: string, rule?: string): readonly string[] {
  site.block(id, othersOf(id), rule);
  return [id];
}

function unplug(site: Site, id: string): readonly string[] {
  site.block(id, [...othersOf(id), 'desk']);
  return [id];
}

const asRoot = (
  name: string,
  kind: string,
  says: RegExp,
  exit: Trouble['exit'],
  cause: Trouble['cause'],
): Trouble => ({
  name,
  kind,
  says,
  exit,
  cause,
  needsRoot: true,
});
const trouble = (
  name: string,
  kind: string,
  says: RegExp,
  exit: Trouble['exit'],
  cause: Trouble['cause'],
): Trouble => ({
  name,
  kind,
  says,
  exit,
  cause,
});

export const FIREWALLS: readonly Trouble[] = [
  asRoot(
    'a firewall between all nodes',
    'cut-off',
    /n1, n2 and n3 cannot reach each other/,
    4,
    (site) => IDS.flatMap((id) => isolate(site, id)),
  ),
  asRoot(
    'a follower behind a firewall',
    'cut-off',
    /n\d is cut off from n\d and n\d/,
    0,
    (site, { one }) => isolate(site, one),
  ),
  asRoot(
    'the leader behind a firewall',
    'cut-off',
    /n\d is cut off from n\d and n\d/,
    0,
    (site, { leader }) => isolate(site, leader),
  ),
  asRoot(
    'a firewall that rejects',
    'cut-off',
    /n\d is cut off from n\d and n\d/,
    0,
    (site, { one }) => isolate(site, one, 'meta l4proto tcp reject with tcp reset'),
  ),
  asRoot(
    'a firewall between two idle followers',
    'link',
    /cannot reach each other|is cut off from n\d\./,
    0,
    (site, { one, two }) => {
      site.block(one, [two]);
      return [one, two];
    },
  ),
  asRoot(
    'a port that is closed to peers only',
    'cut-off',
    /n\d gets no messages from n\d and n\d/,
    0,
    (site, { one }) => {
      const { port } = JSON.parse(readFileSync(site.path(one, 'node.json'), 'utf8')).listen;
      return isolate(site, one, `tcp dport ${port} drop`);
    },
  ),
];

export const SILENCES: readonly Trouble[] = [
  asRoot('a machine off the network', 'unknown', /state of n\d is unknown/, 0, (site, { one }) =>
    unplug(site, one),
  ),
  asRoot(
    'two machines off the network',
    'no-leader',
    /No leader is known to n\d/,
    4,
    (site, { one, two }) => {
      unplug(site, one);
      unplug(site, two);
      return [];
    },
  ),
  asRoot(
    'a leader that only the operator cannot reach',
    'unknown',
    /cannot be asked from here, but its peers hear it/,
    0,
    (site, { leader }) => {
      site.block(leader, ['desk']);
      return [leader];
    },
  ),
  trouble(
    'a stopped process on another machine',
    'unknown',
    /state of n\d is unknown/,
    0,
    (site, { one }) => {
      site.signal(one, 'SIGSTOP');
      return [one];
    },
  ),
];

function writeToken(site: Site, id: string, role: string): string {
  writeFileSync(site.path(id, `${role}.token`), randomBytes(32).toString('hex'));
  site.signal(id, 'SIGHUP');
  return id;
}

/** Issues the node's certificate again, in a process whose clock is twenty years behind. */
async function expire(site: Site, id: string): Promise<string> {
  const script = `
    const { readFileSync, writeFileSync } = await import('node:fs');
    const { issueNodeCertificate } = await import(${JSON.stringify(resolve(import.meta.dirname, '../../src/hosting/system/certificates.ts'))});
    const [prod, folder, id, host] = process.argv.slice(1);
    const then = Date.now() - 20 * 365 * 86_400_000;
    Date.now = () => then;
    const authority = { certificate: readFileSync(prod + '/ca.crt', 'utf8'), key: readFileSync(prod + '/ca.key', 'utf8') };
    const { certificate, key } = await issueNodeCertificate(authority, id, host);
    writeFileSync(folder + '/node.crt', certificate);
    writeFileSync(folder + '/node.key', key);`;

  execFileSync(process.execPath, [
    '--input-type=module',
    '-e',
    script,
    join(site.root, 'prod'),
    site.path(id),
    id,
    site.host(id),
  ]);

  // A reload would refuse it. Together with those of the next troubles, this restart would look
  // like a loop.
  await site.end(id, 'SIGTERM');
  rmSync(site.path(id, 'data/runs.json'));
  site.start(id);
  return id;
}

function configure(site: Site, id: string, change: object): void {
  const path = site.path(id, 'node.json');
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...change }));
}

export const CREDENTIALS: readonly Trouble[] = [
  trouble(
    'another peer token on one node',
    'refused',
    /peer token of n\d differs/,
    1,
    (site, { one }) => [writeToken(site, one, 'peer')],
  ),
  trouble(
    'another peer token on each node',
    'refused',
    /peer tokens of n1, n2 and n3 differ/,
    4,
    (site) => IDS.map((id) => writeToken(site, id, 'peer')),
  ),
  trouble(
    'another client token on one node',
    'refused',
    /client token of this program is unknown/,
    1,
    (site, { one }) => [writeToken(site, one, 'client')],
  ),
  {
    ...trouble(
      'another admin token on one node',
      'refused',
      /admin token of this program is unknown/,
      1,
      (site, { one }) => [writeToken(site, one, 'admin')],
    ),
    isOnlyInDoctor: true,
  },
  trouble(
    'an expired certificate',
    'certificate',
    /certificate of n\d has expired/,
    1,
    async (site, { one }) => [await expire(site, one)],
  ),
  trouble(
    'a certificate of another authority',
    'certificate',
    /of n\d is from another authority/,
    1,
    async (site, { one }) => {
      const { certificate, key } = await issueNodeCertificate(
        await createCertificateAuthority('other'),
        one,
        site.host(one),
      );
      writeFileSync(site.path(one, 'node.crt'), certificate);
      writeFileSync(site.path(one, 'node.key'), key);
      await site.restart(one);
      return [one];
    },
  ),
  trouble(
    'a token file that is missing at SIGHUP',
    'reload',
    /could not reload its tokens/,
    1,
    (site, { one }) => {
      rmSync(site.path(one, 'admin.token'));
      site.signal(one, 'SIGHUP');
      return [one];
    },
  ),
  trouble(
    'a setting that differs',
    'refused',
    /leaseReads must be the same/,
    1,
    async (site, { one }) => {
      configure(site, one, { leaseReads: true });
      await site.restart(one);
      return [one];
    },
  ),
];

/**
 * These need nodes of their own: after the restarts of other troubles, the peers would rightly
 * report a restart loop.
 */
export const KILLS: readonly Trouble[] = [
  trouble(
    'a killed node',
    'node-down',
    /n\d (?:keeps restarting, and )?is down/,
    0,
    async (site, { leader }) => {
      await site.end(leader, 'SIGKILL');
      return [leader];
    },
  ),
  trouble(
    'a killed majority',
    'quorum',
    /Writes are stopped: 1 of 3/,
    4,
    async (site, { leader, one }) => {
      await Promise.all([leader, one].map((id) => site.end(id, 'SIGKILL')));
      return [];
    },
  ),
];

const inDoctor = (found: Trouble): Trouble => ({ ...found, isOnlyInDoctor: true });

export const DRIFT: readonly Trouble[] = [
  inDoctor(
    trouble(
      'a revoked token on one machine',
      'credentials',
      /accepts the client token "billing"/,
      1,
      (site, { one }) => {
        appendFileSync(
          site.path(one, 'client.token'),
          `\n${randomBytes(32).toString('hex')} billing\n`,
        );
        site.signal(one, 'SIGHUP');
        return [one];
      },
    ),
  ),
  inDoctor(
    trouble(
      'a second authority on one machine',
      'credentials',
      /trusts the authority/,
      1,
      async (site, { one }) => {
        appendFileSync(
          site.path(one, 'ca.crt'),
          `\n${(await createCertificateAuthority('other')).certificate}\n`,
        );
        site.signal(one, 'SIGHUP');
        return [one];
      },
    ),
  ),
  trouble(
    "another cluster's authority at SIGHUP",
    'reload',
    /could not reload its tokens/,
    1,
    async (site, { one }) => {
      writeFileSync(
        site.path(one, 'ca.crt'),
        (await createCertificateAuthority('other')).certificate,
      );
      site.signal(one, 'SIGHUP');
      return [one];
    },
  ),
  inDoctor(
    trouble(
      'another election timeout on one machine',
      'settings',
      /Settings differ/,
      0,
      async (site, { one }) => {
        configure(site, one, { electionMs: 900 });
        await site.restart(one);
        return [one];
      },
    ),
  ),
  trouble(
    'a node out of file descriptors',
    'open-files',
    /n\d is out of file descriptors/,
    1,
    (site, { one }) => {
      execFileSync('prlimit', [`--pid=${site.pidOf(one)}`, '--nofile=8']);
      return [one];
    },
  ),
  trouble(
    'a move in progress',
    'moving',
    /n\d has not moved to \S+ yet/,
    0,
    async (site, { one }) => {
      const [port] = await findFreePorts(1);
      await site.must(`raftkv-tui member update ${one}=${site.host(one)}:${port} ${site.flags}`);
      return [one];
    },
  ),
];

export const DISKS: readonly Trouble[] = [
  trouble(
    'a deleted data folder',
    'halted',
    /Data files of n\d were removed/,
    1,
    (site, { one }) => {
      removeLiveFolder(site.path(one, 'data'));
      return [one];
    },
  ),
  trouble(
    'the old machine of a moved node',
    'copy',
    /n\d has two copies/,
    1,
    async (site, { one }) => {
      const [port] = await findFreePorts(1);
      await site.must(`raftkv-tui member update ${one}=${site.host(one)}:${port} ${site.flags}`);
      await site.end(one, 'SIGTERM');
      cpSync(site.path(one), site.path(LEFTOVER), { recursive: true });
      copyFiles(site, one, MOVED_FILES);
      site.start(one);
      await site.must(`raftkv-tui can-stop leader --wait 1m ${site.flags}`);
      site.start(LEFTOVER, one);
      return [one];
    },
  ),
];

/** No console opens then: `attach` ends with the reason of each node. */
export const BLACKOUTS: readonly Trouble[] = [
  trouble(
    'expired certificates on all nodes',
    'certificate',
    /certificate[^.]* has expired/,
    4,
    (site) => Promise.all(IDS.map((id) => expire(site, id))),
  ),
  trouble(
    'all nodes terminated',
    'quorum',
    /No node is running|nothing listens/,
    4,
    async (site) => {
      await Promise.all(IDS.map((id) => site.end(id, 'SIGTERM')));
      return [];
    },
  ),
];

export const LOST_DISKS = trouble(
  'two disks replaced by empty ones',
  'no-leader',
  /n2 and n3 lost entries/,
  4,
  async (site) => {
    await Promise.all(IDS.map((id) => site.end(id, 'SIGTERM')));
    for (const id of ['n2', 'n3']) {
      rmSync(site.path(id, 'data'), { recursive: true });
      mkdirSync(site.path(id, 'data'), { mode: 0o700 });
    }
    for (const id of IDS) site.start(id);
    return ['n2', 'n3'];
  },
);

const putMany = (site: Site, count: number, value: string): Promise<unknown> =>
  site.run(
    `for i in $(seq ${count}); do echo "put fill/$i ${value}"; done | raftkv-tui sh ${site.flags}`,
  );

async function killLocal(site: Site, id: string): Promise<void> {
  site.signal(id, 'SIGKILL');
  await expect
    .poll(async () => (await site.run(`raftkv-tui nodes ${site.flags}`)).out, { timeout: 30_000 })
    .toMatch(new RegExp(`${id} +down`));
}

export const ON_THIS_MACHINE: readonly Trouble[] = [
  trouble('a killed process', 'node-down', /n\d is down/, 0, (site, { one }) => {
    site.signal(one, 'SIGKILL');
    return [one];
  }),
  trouble(
    'two stopped processes',
    'quorum',
    /Writes are stopped: 1 of 3/,
    4,
    (site, { leader, one }) => {
      for (const id of [leader, one]) site.signal(id, 'SIGSTOP');
      return [];
    },
  ),
  trouble(
    'snapshots that always fail',
    'snapshot',
    /Snapshots of n\d fail/,
    1,
    async (site, { one }) => {
      removeLiveFolder(site.path(one, 'data/snap'));
      writeFileSync(site.path(one, 'data/snap'), '');
      await putMany(site, 50, 'x');
      return [one];
    },
  ),
  asRoot('a read-only disk', 'node-down', /n1 is down.*EROFS/s, 0, async (site) => {
    await killLocal(site, 'n1');
    site.mountDisk('n1');
    site.remountDisk('n1', 'ro');
    // As a service manager would.
    await site.run(`raftkv-tui start --detach ${site.flags}`);
    return ['n1'];
  }),
  asRoot('a full disk', 'disk-full', /disk of n1 is full/, 1, (site) => {
    spawnSync('dd', ['if=/dev/zero', `of=${site.path('n1', 'data/junk')}`, 'bs=1M']);
    return ['n1'];
  }),
  trouble(
    'a full quota',
    'shortage',
    /Writes are refused: the quota is reached/,
    1,
    async (site) => {
      await putMany(site, 11, 'x'.repeat(100_000));
      return IDS;
    },
  ),
];

export interface Step {
  readonly command: string | null;
  readonly manual: string | null;
  readonly machine: string | null;
  readonly when: string | null;
}

type Work = (site: Site, ids: readonly string[], text: string) => unknown;

const namedIn = (text: string): readonly string[] => [...new Set(text.match(/\bn\d\b/g))];

/** What the operator does on reading a step. `ids`: the nodes that it names. */
const WORK: readonly (readonly [RegExp, Work])[] = [
  [/^start /, (site, ids) => ids.map((id) => site.start(id))],
  [
    /^check the network path, in both|^check that n\d listens at .* nothing rejects/,
    (site, ids) => ids.map((id) => site.unblock(id)),
  ],
  [
    /^check the network path from this machine/,
    (site, _, text) =>
      IDS.filter((id) => text.includes(`${site.host(id)}:`)).map((id) => site.unblock(id)),
  ],
  [
    /^check that the machine is on, that n\d runs and is not paused|^check whether n\d is paused/,
    (site, ids) => ids.map((id) => [site.signal(id, 'SIGCONT'), site.unblock(id)]),
  ],
  [
    /^replace .*by themselves/,
    (site, ids, text) =>
      ids.map((id) => copyAndReload(site, id, text.match(/\w+\.(?:token|crt|key)/g) ?? [])),
  ],
  [
    /^replace .* then restart/,
    async (site, ids, text) => {
      for (const id of ids) copyFiles(site, id, text.match(/\w+\.(?:json|crt|key)/g) ?? []);
      for (const id of ids) await site.restart(id);
    },
  ],
  [
    /^correct that file/,
    (site, ids) => ids.map((id) => copyAndReload(site, id, ['admin.token', 'ca.crt'])),
  ],
  [/^raise the limit of open files/, (site, ids) => Promise.all(ids.map((id) => site.restart(id)))],
  [
    /^remove "electionMs" from the node.json/,
    (site, [id = '']) => {
      configure(site, id, { electionMs: undefined });
      return site.restart(id);
    },
  ],
  [
    /^stop n\d, move its folder/,
    (site, [id = '']) => {
      copyFiles(site, id, MOVED_FILES);
      return site.restart(id);
    },
  ],
  [
    /^correct the node.json/,
    (site, ids) =>
      Promise.all(
        ids.map((id) => {
          configure(site, id, { leaseReads: false });
          return site.restart(id);
        }),
      ),
  ],
  [
    /^make that file system writable|^make sure that the cause/,
    (site) => site.remountDisk('n1', 'rw'),
  ],
  [/^stop the copy of/, (site) => site.end(LEFTOVER, 'SIGTERM')],
  [
    /^stop n\d, move its data folder aside/,
    async (site, [id = '']) => {
      await site.end(id, 'SIGTERM');
      rmSync(site.path(id, 'data'), { recursive: true, force: true });
      site.start(id);
    },
  ],
  [/^free space on that disk/, (site, ids) => ids.map((id) => rmSync(site.path(id, 'data/junk')))],
  [/^delete keys/, (site) => site.must(`raftkv-tui del --prefix fill/ --yes ${site.flags}`)],
  [
    /^remove the cause of that error of n\d; the next snapshot/,
    (site, ids) => {
      for (const id of ids) rmSync(site.path(id, 'data/snap'));
      for (const id of ids) mkdirSync(site.path(id, 'data/snap'), { mode: 0o700 });
      return putMany(site, 50, 'x');
    },
  ],
];

function copyFiles(site: Site, id: string, files: readonly string[]): void {
  for (const file of files) copyFileSync(join(site.root, 'prod', id, file), site.path(id, file));
}

function copyAndReload(site: Site, id: string, files: readonly string[]): void {
  copyFiles(site, id, files);
  site.signal(id, 'SIGHUP');
}

/**
 * Runs commands as they are printed, and does manual work only on the machines that a step names.
 */
export async function followRemedy(site: Site, steps: readonly Step[]): Promise<void> {
  // All nodes of a site are from one run of init.
  const applies = ({ when }: Step): boolean =>
    when === null || when.includes('has the same clusterId');
  for (const { command, machine, manual } of steps.filter(applies)) {
    if (command !== null) await site.must(command.replace(' --live', ' --live --yes'));
    if (manual === null) continue;
    const work = WORK.find(([pattern]) => pattern.test(manual))?.[1];
    if (work === undefined) throw new Error(`the operator does not understand: ${manual}`);
    const there = IDS.filter(
      (id) => site.isLocal || machine?.split(/, | and /).includes(site.host(id)),
    );
    const named = namedIn(manual);
    await work(site, named.length === 0 ? there : there.filter((id) => named.includes(id)), manual);
  }
}
