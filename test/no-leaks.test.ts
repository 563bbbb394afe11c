import { expect, it } from 'vitest';
import { runVitest } from './support/run-vitest.ts';

it('fails a file that leaves a timer, socket or process behind, and no other', () => {
  const leaky = `
    import { spawn } from 'node:child_process';
    import { once } from 'node:events';
    import { connect, createServer } from 'node:net';
    it('leaks', async () => {
      setInterval(() => {}, 1_000).unref();
      const server = createServer().listen(0, '127.0.0.1');
      await once(server, 'listening');
      connect(server.address().port, '127.0.0.1');
      spawn('cat');
      vi.useFakeTimers();
    });`;

  const clean = `
    const timer = setInterval(() => {}, 1_000);
    afterAll(() => clearInterval(timer));
    it('cleans up', () => {});`;

  expect(runVitest({ leaky, clean })).toEqual([
    expect.stringMatching(
      /^FAILED leaky.test.js: left behind: fake timers; timer at .*leaky.*; server.*; socket.*; process/,
    ),
    '2 passed, 1 failed',
  ]);
});
