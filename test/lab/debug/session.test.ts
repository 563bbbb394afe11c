import { expect, it, onTestFinished } from 'vitest';
import { DebugSession } from '../../../src/lab/debug/session.ts';
import { Timeline } from '../../../src/lab/debug/timeline.ts';

async function open(nodes = 3) {
  const session = new DebugSession(await Timeline.open(`cluster ${nodes} led by n1`));
  onTestFinished(() => session.close());
  return {
    session,
    go: (count: number) => session.request({ type: 'go', unit: 'step', count }),
    send: (line: string) => session.send(line, new AbortController().signal, () => {}),
  };
}

it('answers a request when time has passed, also after a step back, and on a single node', async () => {
  for (const nodes of [1, 3]) {
    const { go, send } = await open(nodes);
    const answer = send('put x 1');
    await go(-1);
    await go(30);
    expect(await answer).toMatchObject({ lines: ['OK'], exit: 0 });
  }
});

it('ends a request that another way takes back', async () => {
  const { session, go, send } = await open();
  const answer = send('put x 1');
  await go(-1);
  await session.act('kill n2');
  expect((await answer).lines).toEqual(['Cancelled by another action.']);
});

it('replays once for steps back that wait together', async () => {
  const { session, go } = await open();
  await Promise.all([go(20), go(-1), go(-1), go(-1)]);
  expect(session.status()).toMatchObject({ step: 17, lastStep: 20, rewinds: 1 });
});

it.each(['lock a -- true', 'at n1 lease keep-alive 1', 'put x "a\nb"'])(
  'refuses %j, which could not be replayed',
  async (line) => {
    const { session, send } = await open();
    await expect(send(line)).rejects.toThrow(/real clock|one statement per line/);
    expect(session.status().step).toBe(0);
  },
);
