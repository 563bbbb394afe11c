import { onTestFinished } from 'vitest';
import { type ClientOptions, RaftKvClient } from '../../src/cli/client-library.ts';
import { FakeNode, TOKENS } from './fake-node.ts';
import { FakeService } from './fake-service.ts';

/** The real state machine behind a real socket, until the end of the test. */
export async function startStore(): Promise<{
  service: FakeService;
  connect: (options?: Partial<ClientOptions>) => RaftKvClient;
}> {
  const service = new FakeService();
  const node = await FakeNode.start({ service });
  onTestFinished(() => node.stop());
  const connect = (options: Partial<ClientOptions> = {}): RaftKvClient => {
    const client = new RaftKvClient({ endpoints: [node.url], token: TOKENS.client, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  return { service, connect };
}
