/** The commands of docs/operate for a cluster over several machines, run as they are printed there. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { commandsUnder } from './guide-commands.ts';
import { freshHome } from './in-home.ts';
import { Machines } from './machines.ts';

const home = freshHome();

it('sets up three machines and, in a full search, changes members, upgrades, and replaces a machine, tokens and certificates', async () => {
  const machines = await Machines.create(join(home.path, '.machines'), 5);
  home.atEnd(() => machines.stopAll());
  const [init = '', node = '', put = '', status = '', ...none] = await commandsUnder('deploy', 'Set up three machines');
  expect(none).toEqual([]);
  await machines.run(init);
  for (const id of ['n1', 'n2', 'n3']) machines.start(id, node.replaceAll('n1', id));
  await machines.untilVoters('n1', 'n2', 'n3');
  expect(await machines.run(status)).toMatch(/^prod {2}3\/3 up .* leads {2}version \d\S+$/m);
  expect(await machines.run(put)).toBe('OK\n');
  // In `npm test`, year.test.ts changes the members.
  if (!RUNS_FULL_SEARCHES) return;

  const [add = '', remove = '', list = '', move = '', ...rest] = [
    ...(await commandsUnder('members', 'Add a node')),
    ...(await commandsUnder('members', 'Remove a node')),
    ...(await commandsUnder('members', 'Move a node')),
  ];
  expect(rest).toEqual([]);
  expect(await machines.run(add)).toContain('prod/n4');
  machines.start('n4');
  await machines.untilVoters('n1', 'n2', 'n3', 'n4');
  await machines.run(remove);
  expect(await machines.stop('n1')).toBe(0);
  expect(await machines.run(list)).toMatch(/^3 voters, quorum 2: tolerates 1 failure$/m);
  await machines.run(move);
  await machines.stop('n2');
  machines.start('n2');
  await machines.untilVoters('n2', 'n3', 'n4');
  expect(await machines.run(list)).toContain(machines.addressed('n2      voter  up     0.4.0    wss://host5:7000/'));

  const [canStop = '', versions = '', ...more] = await commandsUnder('upgrades', 'Upgrade one node at a time');
  expect(more).toEqual([]);
  for (const id of ['n2', 'n3', 'n4']) {
    await machines.run(canStop.replace('n2', id));
    await machines.stop(id);
    machines.start(id);
  }
  await machines.untilVoters('n2', 'n3', 'n4');
  expect(await machines.run(versions)).toContain('VERSION');

  await machines.kill('n3');
  const [ask = ''] = await commandsUnder('members', 'Stop a node safely');
  expect(await machines.run(`${ask} || echo "exit $?"`)).toMatch(/^Do not stop n2.*exit 1$/ms);
  for (const title of ['Replace a dead machine', "Keep the operator's folder current"])
    for (const line of await commandsUnder('members', title)) await machines.run(line);
  const [give = '', sync = '', ...revokeAndRenew] = [
    ...(await commandsUnder('security', 'Give an application its own token')),
    ...(await commandsUnder('security', 'Renew the certificates')),
  ];
  expect(await machines.run(`${give} && ${sync} && cat prod/n5/client.token`)).toMatch(/^[0-9a-f]{64} billing$/m);
  expect(await machines.run(`${revokeAndRenew.join(' && ')} && cat prod/n5/client.token`)).not.toContain('billing');
  machines.start('n5');
  await machines.untilVoters('n2', 'n4', 'n5');
  expect(await machines.run('raftkv-tui get user:42 --cluster ./prod')).toBe('ann');
}, 300_000);
