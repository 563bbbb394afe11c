/**
 * Commands that need their own process: its streams, its signals, or no running cluster.
 * cli/loaders.ts loads their code.
 */

import type { FlagValues } from './flag.ts';
import { CLUSTER_PROGRAMS } from './programs/clusters.ts';
import { DATA_PROGRAMS } from './programs/data.ts';
import { LAB_PROGRAMS } from './programs/lab.ts';
import { RECOVERY_PROGRAMS } from './programs/recovery.ts';
import { SETUP_PROGRAMS } from './programs/setup.ts';

export const PROGRAM_COMMANDS = [
  ...CLUSTER_PROGRAMS,
  ...DATA_PROGRAMS,
  ...RECOVERY_PROGRAMS,
  ...LAB_PROGRAMS,
  ...SETUP_PROGRAMS,
] as const;

type ProgramCommand = (typeof PROGRAM_COMMANDS)[number];
export type ProgramFlags = {
  readonly [Command in ProgramCommand as Command['name']]: FlagValues<Command['flags']>;
};
