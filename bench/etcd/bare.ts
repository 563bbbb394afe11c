/** The limit for one client: three processes of bare-node.ts. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import type { Measurable } from './measure.ts';

/**
 * The processes end with this one. `writer`: whether the event loop itself waits for the disk, or a
 * thread as in this store.
 */
export async function startBare(
  home: string,
  writer: 'loop' | 'thread',
): Promise<Measurable & { stop(): void }> {
  const start = async (
    name: string,
    ports: readonly string[],
  ): Promise<{ child: ChildProcess; port: string }> => {
    const child = fork(join(import.meta.dirname, 'bare-node.ts'), [
      join(home, `bare-${writer}-${name}`),
      writer,
      ...ports,
    ]);
    return { child, port: String((await once(child, 'message'))[0]) };
  };

  const followers = await Promise.all([start('2', []), start('3', [])]);
  const leader = await start(
    '1',
    followers.map(({ port }) => port),
  );

  return {
    open: async () => {
      const socket = new WebSocket(`ws://127.0.0.1:${leader.port}`);
      await once(socket, 'open');
      let answered = (): void => {};
      socket.on('message', () => answered());
      const call = (text: string): Promise<void> =>
        new Promise((resolve) => {
          answered = resolve;
          socket.send(text);
        });

      return {
        put: (key, value) => call(key + value),
        get: () => call('get'),
        range: () => call('get'),
        close: () => socket.close(),
      };
    },
    servers: () =>
      Promise.resolve({
        leader: leader.child.pid ?? 0,
        followers: followers.map(({ child }) => child.pid ?? 0),
      }),
    stop: () => {
      for (const { child } of [leader, ...followers]) child.kill();
    },
  };
}
