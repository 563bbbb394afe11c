/** The schema of deployment.json, which names the platform that runs the nodes. */
import { z } from 'zod';

export const Deployment = z.discriminatedUnion('platform', [
  z.object({ platform: z.literal('systemd') }),
  z.object({
    platform: z.literal('compose'),
    /**
     * Folders of release 0.5.0 have none, and must not get one: another name selects other volumes.
     */
    project: z.string().optional(),
    rootless: z.boolean().optional(),
  }),
  z.object({
    platform: z.literal('kubernetes'),
    namespace: z.string(),
    /**
     * Whether the pod template is the same for all sets of members. In folders of release 0.5.0, it
     * lists the members.
     */
    fixedTemplate: z.boolean().optional(),
    /** The members without a vote, which the disruption budget must not count. */
    learners: z.array(z.string()).optional(),
  }),
]);
export type Deployment = z.infer<typeof Deployment>;
export type DeploymentOn<Platform> = Extract<Deployment, { platform: Platform }>;
