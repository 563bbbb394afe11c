import { onTestFinished } from 'vitest';
import { type ClientOptions, ClusterClient } from '../../src/client/client.ts';
import { FakeNode, TOKENS } from './fake-node.ts';
import { MachineService } from './machine-service.ts';

/** The real state machine behind a real socket, until the end of the test. */
export async function startStore(): Promise<{
  service: MachineService;
  connect: (options?: Partial<ClientOptions>) => ClusterClient;
}> {
  const service = new MachineService();
  const node = await FakeNode.start({ service });
  onTestFinished(() => node.stop());
  const connect = (options: Partial<ClientOptions> = {}): ClusterClient => {
    const client = new ClusterClient({ endpoints: [node.url], token: TOKENS.client, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  return { service, connect };
}
