/** Finds the fault on a link, and formats it as flags of a command. */
import type { NodeId } from '../base/brand.ts';
import type { ActiveFault, ClusterStatus } from '../cluster/driver.ts';
import { coversLink, type ImpairLinkFaultAction } from '../cluster/faults/link-faults.ts';
import { cutsLink } from '../protocol/fault/plan.ts';

export type LinkImpairment = Pick<
  ImpairLinkFaultAction,
  'bothWays' | 'drop' | 'delayMs' | 'duplicate' | 'only'
>;

export const NO_LINK_IMPAIRMENT: LinkImpairment = {
  bothWays: false,
  drop: 0,
  delayMs: [0, 0],
  duplicate: 0,
};

type ActiveLinkFault = ActiveFault & { readonly action: ImpairLinkFaultAction };

export const findNewestLinkFault = (
  status: Pick<ClusterStatus, 'faults'>,
  from: NodeId,
  to: NodeId,
): ActiveLinkFault | null => listLinkFaults(status, from, to).at(-1) ?? null;

/** The faults that cover the link `from` to `to`, in this direction, oldest first. */
export function listLinkFaults(
  { faults }: Pick<ClusterStatus, 'faults'>,
  from: NodeId,
  to: NodeId,
): readonly ActiveLinkFault[] {
  return faults.filter(
    (fault): fault is ActiveLinkFault =>
      fault.action.type === 'link' && coversLink(fault.action, { from, to }),
  );
}

/**
 * Describes the impairment that `undo` restores on a link: `--delay 80ms`, `cut`; null if undo ends
 * the fault.
 */
export function describeLinkFaultAfterUndo({
  former,
  formerAction: rule,
}: ActiveFault): string | null {
  if (former === undefined || rule?.type !== 'link') return null;
  const text =
    cutsLink(rule) && rule.delayMs[1] === 0 && rule.duplicate === 0
      ? 'cut'
      : formatLinkImpairment({ ...rule, bothWays: false });
  if (text === '') return former.command;
  return former.until === null ? text : `${text}, until it expires`;
}

/**
 * Formats the impairment of a link as command flags: `--delay 20ms --drop 10%`. Empty if there is
 * none.
 */
export function formatLinkImpairment({
  bothWays,
  drop,
  delayMs: [min, max],
  duplicate,
  only,
}: LinkImpairment): string {
  const percent = (share: number): string => `${Math.round(share * 1_000) / 10}%`;
  const parts = [
    max > 0 ? `--delay ${min === max ? `${max}ms` : `${min}ms..${max}ms`}` : '',
    drop > 0 ? `--drop ${percent(drop)}` : '',
    duplicate > 0 ? `--duplicate ${percent(duplicate)}` : '',
  ].filter((part) => part !== '');
  if (parts.length === 0) return '';

  return [
    ...parts,
    ...(only === undefined ? [] : [`--only ${only}`]),
    ...(bothWays ? ['--both'] : []),
  ].join(' ');
}

/** The delays of several faults add up. */
export function meanDelayMs(status: ClusterStatus, from: NodeId, to: NodeId): number {
  const bounds = listLinkFaults(status, from, to).flatMap(({ action }) =>
    action.only === undefined ? action.delayMs : [],
  );
  return bounds.reduce((sum, bound) => sum + bound / 2, 0);
}
