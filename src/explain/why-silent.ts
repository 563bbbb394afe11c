/** Explains why the messages of one node do not reach another, or why a node lags. */

import type { NodeId } from '../base/brand.ts';
import type { ActiveFault, ObservedNode } from '../cluster/driver.ts';
import { connectsNodes } from '../cluster/faults/link-faults.ts';
import { faultsBlockingLink } from './connectivity.ts';
import { hasBlockedDisk } from './diagnosis/margin.ts';
import { isConnected, observeConnectivity } from './diagnosis/reports.ts';
import {
  type ExplanationContext,
  findObservedNode,
  formatEventTime,
  formatFaultList,
} from './explanation-context.ts';
import { findFailedOperation, findStall, listActiveCauses } from './recent-faults.ts';

/** Duration of an fsync in milliseconds above which a node's lag is explained by its slow disk. */
const SLOW_SYNC_MS = 100;

/** A text and the injected faults that it names. */
export interface Cause {
  readonly text: string;
  readonly faults?: readonly ActiveFault[];
}

const blame = (effect: string, faults: readonly ActiveFault[]): Cause => ({
  text: `${effect}: ${formatFaultList(faults)}`,
  faults,
});

/**
 * Explains why a node's process does not run: `it is down since ... (kill n4, fault 1)`; null if it
 * runs.
 */
export function explainStoppedNode(context: ExplanationContext, node: ObservedNode): string | null {
  if (node.unknown !== undefined) return `its state is unknown: ${node.unknown}`;
  if (node.state === 'up') return null;
  if (node.silence !== undefined) {
    return `${node.state === 'down' ? 'it is down' : 'it does not answer'}: ${node.silence}`;
  }

  const stall = node.state === 'paused' ? findStall(context, node.id) : undefined;
  if (stall !== undefined) return `its process is blocked: ${stall.label}`;

  const failed = findFailedOperation(context.status, node);
  const causes = listActiveCauses(context.status, { kind: 'node-down', nodes: [node.id] });
  if (failed !== null) return `it is down after a failed ${failed}: ${formatFaultList(causes)}`;

  const fault = causes.find(({ kind }) =>
    node.state === 'paused' ? kind === 'pause' : kind === 'kill' || kind === 'power-loss',
  );

  const end = context.events.findLast(
    (event) => event.kind === 'process' && event.node === node.id,
  );

  const what = node.state === 'down' ? 'it is down' : 'its process is paused';
  if (fault === undefined && node.exitReason !== undefined) {
    return `${what}: ${node.exitReason.replace(/\.$/, '')}`;
  }
  if (fault !== undefined) return `${what}: ${formatFaultList([fault])}`;

  return end === undefined ? what : `${what}: ${end.text} ${formatEventTime(context, end.time)}`;
}

/**
 * Explains why messages from `from` do not arrive at `to`; null if no fault, refusal or lost
 * connection is known.
 */
export function explainBlockedLink(
  context: ExplanationContext,
  from: NodeId,
  to: NodeId,
): Cause | null {
  const cutting = faultsBlockingLink(context.status, from, to);
  if (cutting.length > 0) return blame(`nothing from ${from} reaches ${to}`, cutting);

  const link = findObservedNode(context.status, from)?.status?.links.find(
    ({ peer }) => peer === to,
  );
  if (link?.refusal !== undefined) return { text: `${to} refuses ${from}: ${link.refusal}` };
  if (link !== undefined && !isConnected(context.status, from, to)) {
    return {
      text: `${from} has no connection to ${to}${link.failure === undefined ? '' : `: ${link.failure}`}`,
    };
  }

  return observeConnectivity(context.status).cuts.has(`${from}>${to}`)
    ? { text: `nothing from ${from} reaches ${to}` }
    : null;
}

/**
 * Turns the cause from `explainBlockedLink` into a sentence about a node that does not hear its
 * leader.
 */
export function explainUnheardLeader(leader: string, cause: Cause): Cause {
  const text =
    cause.faults === undefined
      ? `It gets no messages from ${leader} because ${cause.text}.`
      : `All messages from ${leader} are dropped by ${formatFaultList(cause.faults)}.`;
  return { ...cause, text };
}

/**
 * Explains why `node` does not have the newest entries of `leader`. Returns a clause that may call
 * the node `it`.
 */
export function explainReplicationLag(
  context: ExplanationContext,
  leader: ObservedNode,
  node: ObservedNode,
): Cause {
  const stopped = explainStoppedNode(context, node);
  if (stopped !== null) return { text: stopped };

  const blocked =
    explainBlockedLink(context, leader.id, node.id) ??
    explainBlockedLink(context, node.id, leader.id);
  if (blocked !== null) return blocked;
  if (hasBlockedDisk(node)) {
    return {
      text: `its disk ${node.status?.fullDisk === undefined ? 'hangs or is very slow' : 'is full'}`,
    };
  }
  if (node.status?.repairing) return { text: `${leader.id} is restoring its log` };

  const disk = listActiveCauses(context.status, { kind: 'disk-stalled', nodes: [node.id] });
  if (disk.length > 0) return blame('its disk has a fault', disk);

  const slow = context.status.faults.filter(
    ({ action }) => action.type === 'link' && connectsNodes(action, node.id, leader.id),
  );
  if (slow.length > 0) return blame(`its link to ${leader.id} is impaired`, slow);
  if ((node.status?.sync.p99Ms ?? 0) > SLOW_SYNC_MS) {
    return {
      text: `its disk is slow: an fsync takes up to ${Math.round(node.status?.sync.p99Ms ?? 0)} ms`,
    };
  }

  const peer = leader.status?.peers.find(({ id }) => id === node.id);
  if (peer?.state === 'probe') {
    return { text: `${leader.id} is still searching for the last entry that both logs have` };
  }

  return { text: `${leader.id} waits for its acknowledgement` };
}
