/**
 * The fault plan: the rules that nodes receive. plan-schema.ts describes their fields, and is not
 * loaded for this file.
 */
import type { Inferred } from '../../base/field-schemas.ts';
import type { NodeFaultEffect } from './node-faults.ts';
import type { activeFaultRulesSchema, clientFaultSchema, linkFaultSchema } from './plan-schema.ts';

export type ActiveFaultRules = Inferred<typeof activeFaultRulesSchema>;
export type LinkFault = Inferred<typeof linkFaultSchema>;
export type ClientFault = Inferred<typeof clientFaultSchema>;

export type ClientDirection = Extract<ClientFault, { effect: 'cut' }>['direction'];
type WithoutScope<Rule> = Rule extends unknown
  ? Omit<Rule, 'id' | 'client' | 'nodes' | 'until'>
  : never;
export type ClientFaultEffect = WithoutScope<ClientFault>;

/**
 * Beside the plan file: the rules for clients, and one file that names each counted write.
 */
export const CLIENT_PLAN_FILE = 'client-plan.json';
export const LOST_REPLIES_FOLDER = 'lost-replies';

/** Effect of a disk fault on a node. If several disk faults hit one node, their effects add up. */
export type DiskFaultEffect = NodeFaultEffect<'disk'>;
/**
 * Effect of a clock fault on a node. If several clock faults hit one node, their rates multiply and
 * their offsets add up.
 */
export type ClockFaultEffect = NodeFaultEffect<'clock'>;

export const NO_ACTIVE_FAULT_RULES: ActiveFaultRules = { links: [], disks: [], clocks: [] };

export const cutsLink = ({ drop, only }: Pick<LinkFault, 'drop' | 'only'>): boolean =>
  drop >= 1 && only === undefined;
