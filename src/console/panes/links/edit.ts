/**
 * Edits the fault of the network link under the cursor in place. Several quick key presses are one
 * change, so that one undo reverts all of them. A fault on several links changes on all of them.
 */

import type { NodeId } from '../../../base/brand.ts';
import { clamp } from '../../../base/numbers.ts';
import { formatDuration } from '../../../base/text/duration.ts';
import type { ClusterAction } from '../../../cluster/actions.ts';
import type { ActiveFault } from '../../../cluster/driver.ts';
import { formatLinkEnds, type Link, type LinkSet } from '../../../cluster/faults/link-faults.ts';
import {
  findNewestLinkFault,
  formatLinkImpairment,
  type LinkImpairment,
  NO_LINK_IMPAIRMENT,
} from '../../../explain/link-rule.ts';
import { act, openCommandLine } from '../../actions/commands.ts';
import { startTask } from '../../state/messages.ts';
import { slot } from '../../state/slot.ts';
import { notify, refuseChange, type State, withOverlay } from '../../state/state.ts';

const MAX_DELAY_MS = 10_000;

const MAX_LOSS = 0.9;

/**
 * The status reports a new fault late, so a submitted edit counts as the current one for this long.
 */
const SEEN_LATE_MS = 2_000;

/** A key within this time belongs to the same edit. */
const EDIT_MS = 350;

interface LinkEdit extends Link {
  readonly rule: LinkImpairment;
  /** The fault that the link had when the edit began. */
  readonly fault: ActiveFault | null;
  /** Null while the user may still change it. */
  readonly sentAt: number | null;
}

export const linkCursor = slot<{ readonly to: NodeId | null; readonly edit: LinkEdit | null }>({
  to: null,
  edit: null,
});

/** The selected column: until the user moves, the second one, or the first in the second row. */
export function columnOf(state: State): NodeId | null {
  const { nodes } = state.status;
  return (
    (
      nodes.find(({ id }) => id === linkCursor.get(state).to) ??
      nodes[nodes[1]?.id === state.nodeCursor ? 0 : 1]
    )?.id ?? null
  );
}

export function draftOf(state: State): LinkEdit | null {
  const { edit } = linkCursor.get(state);
  return edit?.sentAt === null ? edit : null;
}

export const dropDraft = (state: State): State =>
  draftOf(state) === null ? state : linkCursor.set(state, { edit: null });

/** The faults of a link, including an edit that the status does not show yet. */
function editedRule(state: State, { from, to }: Link): LinkImpairment {
  const { edit } = linkCursor.get(state);
  const fault = findNewestLinkFault(state.status, from, to);
  const isHere = edit?.from === from && edit.to === to;
  if (
    isHere &&
    (edit.sentAt === null ||
      (state.now - edit.sentAt < SEEN_LATE_MS && fault?.id === edit.fault?.id))
  ) {
    return edit.rule;
  }
  return fault?.action ?? NO_LINK_IMPAIRMENT;
}

/** The ends of the fault that an edit of this link replaces; the link's own if it has none. */
function editedEnds(state: State, { from, to }: Link): Pick<LinkSet, 'from' | 'to'> {
  const action = findNewestLinkFault(state.status, from, to)?.action;
  return { from: action?.from ?? [from], to: action?.to ?? [to] };
}

export function onLink(state: State, run: (state: State, link: Link) => State): State {
  const from = state.nodeCursor;
  const to = columnOf(state);
  if (from === null || to === null || from === to) {
    return notify(state, 'A node has no link to itself.');
  }
  return refuseChange(state) ?? run(state, { from, to });
}

export function editLink(
  before: State,
  change: (rule: LinkImpairment) => Partial<LinkImpairment>,
): State {
  return onLink(before, (state, link) => {
    const draft = draftOf(state);
    if (draft !== null && (draft.from !== link.from || draft.to !== link.to)) {
      return editLink(sendDraft(state), change);
    }

    const fault =
      draft === null ? findNewestLinkFault(state.status, link.from, link.to) : draft.fault;
    const rule = editedRule(state, link);
    const edit = { ...link, rule: { ...rule, ...change(rule) }, fault, sentAt: null };
    return startTask(linkCursor.set({ ...state, flash: null }, { edit }), {
      name: 'link-edit',
      changes: 'when-done',
      run: () => new Promise((resolve) => setTimeout(resolve, EDIT_MS).unref()),
      done: (later) => (draftOf(later) === edit ? sendDraft(later) : later),
    });
  });
}

export const moreLoss = ({ drop }: LinkImpairment): Partial<LinkImpairment> => ({
  drop: drop >= MAX_LOSS ? 0 : Math.round(drop * 10 + 1) / 10,
});

/**
 * Increases or decreases the injected delay of a network link, in steps that grow with its value.
 */
export function shifted(
  [min, max]: LinkImpairment['delayMs'],
  direction: 1 | -1,
): LinkImpairment['delayMs'] {
  const at = direction > 0 ? max : max - 1;
  let step = 500;
  if (at < 100) step = 10;
  else if (at < 1_000) step = 50;
  const shift = (ms: number): number => clamp(ms + direction * step, 0, MAX_DELAY_MS);
  return [shift(min), shift(max)];
}

export function sendDraft(state: State): State {
  const draft = draftOf(state);
  if (draft === null) return state;

  const { from, to, rule } = draft;
  const sent = linkCursor.set(state, { edit: { ...draft, sentAt: state.now } });
  const fault = findNewestLinkFault(state.status, from, to);
  const text = formatLinkImpairment(rule);
  if (text === (fault === null ? '' : formatLinkImpairment(fault.action))) return dropDraft(state);
  if (text === '' && fault !== null) return healFault(sent, fault.id);

  const ends = editedEnds(state, draft);
  const forMs =
    fault?.until == null
      ? null
      : Math.max(1_000, Math.round((fault.until - state.wall) / 1_000) * 1_000);

  const durationFlag = forMs === null ? '' : ` --for ${formatDuration(forMs)}`;
  return actBehindOverlay(sent, `link ${formatLinkEnds(ends)} ${text} --instead${durationFlag}`, {
    ...rule,
    ...ends,
    type: 'link',
    forMs,
    instead: true,
  });
}

/** The timer may submit an edit while a menu or page is open, which then stays open. */
function actBehindOverlay(state: State, line: string, action: ClusterAction): State {
  const next = act(state, line, action);
  return state.overlay === null ? next : withOverlay(next, state.overlay);
}

const healFault = (state: State, fault: number): State =>
  actBehindOverlay(state, `heal ${fault}`, { type: 'heal', fault });

export function resetLink(state: State, { from, to }: Link): State {
  const fault = findNewestLinkFault(state.status, from, to);
  return fault === null
    ? notify(state, `The link from ${from} to ${to} has no faults.`)
    : healFault(state, fault.id);
}

export function toggleCut(state: State, link: Link): State {
  const fault = findNewestLinkFault(state.status, link.from, link.to);
  if (fault !== null) return healFault(state, fault.id);

  const cut: ClusterAction = {
    type: 'link',
    from: [link.from],
    to: [link.to],
    bothWays: false,
    drop: 1,
    delayMs: [0, 0],
    duplicate: 0,
    forMs: null,
  };

  return act(state, `cut ${link.from} ${link.to}`, cut);
}

export function writeExactly(state: State, link: Link): State {
  const text = formatLinkImpairment(editedRule(state, link));
  const rest = text === '' ? '--delay 80ms..120ms' : `${text} --instead`;
  return openCommandLine(state, `link ${formatLinkEnds(editedEnds(state, link))} ${rest}`);
}
