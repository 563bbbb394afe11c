import { describe, expect, it } from 'vitest';
import { runCommand } from '../../process/run-command.ts';
import { type FakeAnswer, fakeEtcd } from '../../support/fake-etcd.ts';

const NO_LEADER = { code: 14, message: 'etcdserver: no leader' };
const NO_USER = { code: 3, message: 'etcdserver: user name is empty' };
const LOGIN_FAILS = 'it answers, but has no leader, so the login fails';

/**
 * Runs commands with a password on n1, whose two peers are gone. As in etcd, a login waits for a
 * leader unless told not to.
 */
async function leaderless(answer: FakeAnswer = () => undefined) {
  const gone = await fakeEtcd({ member: 2 });
  gone.close();
  const first = await fakeEtcd({ member: 1 }, (request): ReturnType<FakeAnswer> => {
    const members = [first.url, gone.url, gone.url].map((url, at) => ({
      ID: at + 1,
      name: `n${at + 1}`,
      clientURLs: [url],
    }));
    const answers: Readonly<Record<string, object | null>> = {
      'auth/authenticate': request.needsLeader ? NO_LEADER : null,
      'cluster/member/list': { members },
      'maintenance/status': { version: '3.4.23', raftIndex: '8', raftTerm: '2' },
    };
    return answer(request) ?? answers[request.path];
  });

  const env = { XDG_CONFIG_HOME: '/nonexistent' };
  const login = ['--user', 'root:secret'];
  const run = (...args: string[]) => runCommand([...args, ...login, '--endpoints', first.url], env);
  return { run, diagnose: () => runCommand(['attach', first.url, '--diagnose', ...login], env) };
}

describe('with a password and without a quorum', () => {
  it('status shows what needs no login, and the diagnosis blames the login', async () => {
    const { diagnose, run } = await leaderless();
    expect(await run('status')).toMatchObject({
      exit: 4,
      out: expect.stringMatching(/1\/3 up.*no leader/),
    });
    expect((await diagnose()).out).toMatch(new RegExp(`FAILED +login +${LOGIN_FAILS}`));
  });

  it('commands that need the login say why it fails, and exit with 4', async () => {
    const { run } = await leaderless();
    const hidden = await leaderless(({ path }) => (/status|list/.test(path) ? NO_USER : undefined));
    for (const result of await Promise.all([
      run('put', 'k', 'v'),
      run('defragment', 'n1'),
      hidden.run('status'),
    ])) {
      expect(result).toMatchObject({ exit: 4, err: expect.stringContaining(LOGIN_FAILS) });
    }
  });
});

it('refuses a wrong password also for a command that needs no login', async () => {
  const wrong = {
    code: 3,
    message: 'etcdserver: authentication failed, invalid user ID or password',
  };
  const { run } = await leaderless(({ path }) =>
    path === 'auth/authenticate' ? wrong : undefined,
  );
  expect(await run('status')).toMatchObject({
    exit: 1,
    err: expect.stringContaining('authentication failed'),
  });
});
