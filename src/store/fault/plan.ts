import type { NodeId } from '../../base/brand.ts';
import type { MessageKind } from '../replica/trace.ts';
import type { NodeFaultEffect } from './node-faults.ts';

/**
 * A fault rule for messages from one node to another, applied by the sender. If several rules match, a message must survive each
 * `drop`, delays add up, and each `duplicate` may copy it.
 */
export interface LinkFault {
  readonly from: NodeId | '*';
  readonly to: NodeId | '*';
  /** Probability in [0, 1] that the link fault drops a message; 1 cuts the link. */
  readonly drop: number;
  /** Extra latency, drawn uniformly from [least, most] for each message, so messages may overtake each other. */
  readonly delayMs: readonly [number, number];
  /** Probability in [0, 1] that the link fault delivers a message twice. */
  readonly duplicate: number;
  /** Limits the rule to one kind of Raft message. Absent: all of them, and forwarded calls. */
  readonly only?: MessageKind | undefined;
  /** When this fault rule expires, in wall-clock milliseconds since 1970; null: it applies until it is healed. */
  readonly until: number | null;
}

export const cutsLink = ({ drop, only }: Pick<LinkFault, 'drop' | 'only'>): boolean => drop >= 1 && only === undefined;

/** The two directions of the link between a client and a node. The events of a watch travel with the replies. */
export type ClientDirection = 'requests' | 'replies';

export type ClientFaultEffect =
  | { readonly effect: 'cut'; readonly direction: ClientDirection }
  | { readonly effect: 'delay'; readonly direction: ClientDirection; readonly delayMs: readonly [number, number] }
  /** Loses a share of the replies to committed writes, at most `count` on all nodes together. */
  | { readonly effect: 'lose-reply'; readonly share: number; readonly count: number | null };

/** A fault rule for the link between clients and nodes. The node that a client is connected to applies it. */
export type ClientFault = ClientFaultEffect & {
  /** Identifies the fault, so that its count continues when the plan is sent again. */
  readonly id: string;
  /** Null: all clients. */
  readonly client: string | null;
  readonly nodes: readonly NodeId[];
  readonly until: number | null;
};

/** Beside the plan file: the rules for clients, which older nodes must not read, and one empty file for each counted reply. */
export const CLIENT_PLAN_FILE = 'client-plan.json';
export const LOST_REPLIES_FOLDER = 'lost-replies';

/** Effect of a disk fault on a node. If several disk faults hit one node, their effects add up. */
export type DiskFaultEffect = NodeFaultEffect<'disk'>;
/** Effect of a clock fault on a node. If several clock faults hit one node, their rates multiply and their offsets add up. */
export type ClockFaultEffect = NodeFaultEffect<'clock'>;

/** The node that a fault hits, and when it ends. `until` is compared with the real clock, which no clock fault changes. */
export interface NodeFaultScope {
  readonly node: NodeId | '*';
  readonly until: number | null;
}

export type DiskFault = DiskFaultEffect & NodeFaultScope;
export type ClockFault = ClockFaultEffect & NodeFaultScope;

/** Maximum number of link fault rules in a fault plan, since nodes check them for every message. More are refused. */
export const MAX_LINK_FAULT_RULES = 256;
export const MAX_NODE_FAULT_RULES = 64;
/** Two for each of the 64 faults that may be active. A plan with all of them fits into one frame. */
export const MAX_CLIENT_FAULT_RULES = 128;
export const MAX_LOST_REPLIES = 1_000;
export const MAX_CLIENT_NAME_LENGTH = 64;

/** The complete set of fault rules that nodes receive. The console, the command line and the admin RPC all set it. */
export interface ActiveFaultRules {
  readonly links: readonly LinkFault[];
  readonly disks: readonly DiskFault[];
  readonly clocks: readonly ClockFault[];
  /** Absent if there are none, since nodes before release 0.4.0 reject a plan with this field. */
  readonly clients?: readonly ClientFault[] | undefined;
}

export const NO_ACTIVE_FAULT_RULES: ActiveFaultRules = { links: [], disks: [], clocks: [] };
