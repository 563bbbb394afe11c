/** The schema of deployment.json, which names the platform that runs the nodes. */
import { z } from 'zod';

export const Deployment = z.discriminatedUnion('platform', [
  z.object({ platform: z.literal('systemd') }),
  z.object({ platform: z.literal('compose') }),
  z.object({ platform: z.literal('kubernetes'), namespace: z.string() }),
]);
export type Deployment = z.infer<typeof Deployment>;
