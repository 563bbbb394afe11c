import { expect, it } from 'vitest';
import { recoverLive } from '../../../src/hosting/recovery/live-recovery.ts';
import { MemberCalls } from '../../../src/hosting/recovery/member-calls.ts';
import { World } from '../../lab/recovery/world.ts';

it('says what to do when a connection closes during the upload of a backup', async () => {
  const world = new World(1);
  world.add('n1', ['n1'], false);
  await world.pass(3_000);
  const program = world.spawn('n1');
  const calls = new MemberCalls(world.accessOf(program), program.clock);
  const readBackup = async (send: (bytes: Buffer) => Promise<unknown>) => {
    calls[Symbol.dispose]();
    await send(Buffer.from('part'));
    return { keysHash: '', revision: 0 };
  };

  const options = {
    calls,
    clock: program.clock,
    attempt: 'f'.repeat(32),
    destroyed: [],
    restore: { readBackup, mode: 'replace', advice: { whileServing: '', whileHalted: '' } },
    confirm: async () => true,
    onProgress: () => {},
  } as const;

  const outcome = calls.survey().then((survey) => recoverLive(options, survey).catch(String));
  await world.pass(3_000);
  expect(await outcome).toMatch(/This run has changed nothing\..*repeat the command/s);
});
