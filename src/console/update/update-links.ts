/**
 * Edits the fault of the network link under the cursor in place. Several quick key presses are one change, so that one undo
 * reverts all of them.
 */
import type { NodeId } from '../../base/brand.ts';
import { formatDuration } from '../../base/text/duration.ts';
import type { ClusterAction } from '../../ops/cluster/driver.ts';
import {
  findNewestLinkFault,
  formatLinkImpairment,
  type LinkImpairment,
  NO_LINK_IMPAIRMENT,
  parseLinkImpairmentOfFault,
} from '../../ops/explain/link-rule.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState, LinkFaultEdit } from '../state/state.ts';
import { showFlashMessage } from './flash.ts';
import { runOrConfirmClusterAction } from './update-commands.ts';
import { consoleReadOnlyReason } from './update-moment.ts';
import { openConsoleCommandLine } from './update-prompt.ts';

const MAX_DELAY_MS = 10_000;
const MAX_LOSS = 0.9;
/**
 * Milliseconds for which the submitted fault of a network link is shown as the current one, because the cluster status reports a
 * new fault late.
 */
const SEEN_LATE_MS = 2_000;

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Handles a key that edits the network link under the cursor; returns null for other keys. */
export function handleLinkEditAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  switch (action) {
    case 'link-slower':
      return edit(state, (rule) => ({ ...rule, delayMs: shifted(rule.delayMs, 1) }));
    case 'link-quicker':
      return edit(state, (rule) => ({ ...rule, delayMs: shifted(rule.delayMs, -1) }));
    case 'link-loss':
      return edit(state, (rule) => ({ ...rule, drop: rule.drop >= MAX_LOSS ? 0 : Math.round(rule.drop * 10 + 1) / 10 }));
    case 'link-reset':
      return onLink(dropped(state), reset);
    case 'cut-link':
      return submitLinkFaultEditBeforeAction(state, (settled) => onLink(settled, toggle));
    case 'slow-link':
      return submitLinkFaultEditBeforeAction(state, (settled) => onLink(settled, writeExactly));
    case 'undo':
    case 'back':
      return isDraft(state.linkEdit) ? still(showFlashMessage(dropped(state), 'The link is unchanged.', 'info')) : null;
    default:
      return null;
  }
}

/** Submits the unfinished edit of a network link before any other action runs. */
export function submitLinkFaultEditBeforeAction(
  state: ConsoleState,
  next: (state: ConsoleState) => ConsoleUpdateResult<ConsoleState>,
): ConsoleUpdateResult<ConsoleState> {
  if (!isDraft(state.linkEdit)) return next(state);
  const sent = sendEdit(state, state.linkEdit);
  const step = next(sent.state);
  return { state: step.state, effects: [...sent.effects, ...step.effects] };
}

export function submitDueLinkFaultEdit(state: ConsoleState, id: number): ConsoleUpdateResult<ConsoleState> {
  const { linkEdit } = state;
  return isDraft(linkEdit) && linkEdit.id === id ? sendEdit(state, linkEdit) : still(state);
}

/** Returns the delay, loss and other faults that are set on a network link, including an edit that is not submitted yet. */
export function computeEditedLinkImpairment(state: ConsoleState, { from, to }: Link): LinkImpairment {
  const { linkEdit, now } = state;
  const fault = findNewestLinkFault(state.status, from, to);
  const isHere = linkEdit !== null && linkEdit.from === from && linkEdit.to === to;
  if (isHere && (linkEdit.sentAt === null || (now - linkEdit.sentAt < SEEN_LATE_MS && fault?.id === linkEdit.fault?.id)))
    return linkEdit.rule;
  return fault === null ? NO_LINK_IMPAIRMENT : parseLinkImpairmentOfFault(fault);
}

function isDraft(edit: LinkFaultEdit | null): edit is LinkFaultEdit {
  return edit !== null && edit.sentAt === null;
}

const dropped = (state: ConsoleState): ConsoleState => (isDraft(state.linkEdit) ? { ...state, linkEdit: null } : state);

function onLink(
  state: ConsoleState,
  run: (state: ConsoleState, link: Link) => ConsoleUpdateResult<ConsoleState>,
): ConsoleUpdateResult<ConsoleState> {
  const { nodeCursor: from, linkCursor: to } = state;
  if (from === null || to === null || from === to) return still(showFlashMessage(state, 'A node has no link to itself.', 'info'));
  const reason = consoleReadOnlyReason(state);
  return reason === null ? run(state, { from, to }) : still(showFlashMessage(state, reason, 'warn'));
}

function edit(state: ConsoleState, change: (rule: LinkImpairment) => LinkImpairment): ConsoleUpdateResult<ConsoleState> {
  return onLink(state, (_, link) => {
    const { linkEdit } = state;
    if (isDraft(linkEdit) && (linkEdit.from !== link.from || linkEdit.to !== link.to))
      return submitLinkFaultEditBeforeAction(state, (settled) => edit(settled, change));
    const id = state.nextId;
    const fault = isDraft(linkEdit) ? linkEdit.fault : findNewestLinkFault(state.status, link.from, link.to);
    const next: LinkFaultEdit = { id, ...link, rule: change(computeEditedLinkImpairment(state, link)), fault, sentAt: null };
    return { state: { ...state, nextId: id + 1, linkEdit: next, flash: null }, effects: [{ type: 'await-link-edit', id }] };
  });
}

/** Increases or decreases the injected delay of a network link, in steps that grow with its value. */
function shifted([least, most]: LinkImpairment['delayMs'], direction: 1 | -1): LinkImpairment['delayMs'] {
  const at = direction > 0 ? most : most - 1;
  const step = at < 100 ? 10 : at < 1_000 ? 50 : 500;
  const moved = (ms: number): number => Math.max(0, Math.min(MAX_DELAY_MS, ms + direction * step));
  return [moved(least), moved(most)];
}

function sendEdit(
  state: ConsoleState,
  { from, to, rule, fault: before, ...rest }: LinkFaultEdit,
): ConsoleUpdateResult<ConsoleState> {
  const sent: ConsoleState = { ...state, linkEdit: { from, to, rule, fault: before, ...rest, sentAt: state.now } };
  const fault = findNewestLinkFault(state.status, from, to);
  const text = formatLinkImpairment(rule);
  if (text === '') return fault === null ? still({ ...sent, linkEdit: null }) : healed(sent, fault.id);
  if (fault !== null && text === formatLinkImpairment(parseLinkImpairmentOfFault(fault)))
    return still({ ...sent, linkEdit: null });
  // Node names in the command of the link's current fault. If the fault affects both directions, its new command names the nodes
  // in the same order.
  const [, first, second] = fault?.command.split(/\s+/) ?? [];
  const turned = rule.bothWays && first === to && second === from;
  const ends: Link = turned ? { from: to, to: from } : { from, to };
  const forMs =
    fault === null || fault.until === null ? null : Math.max(1_000, Math.round((fault.until - state.wall) / 1_000) * 1_000);
  const action: ClusterAction = { type: 'link', ...ends, ...rule, forMs, instead: true };
  const lasting = forMs === null ? '' : ` --for ${formatDuration(forMs)}`;
  return kept(state, runOrConfirmClusterAction(sent, `link ${ends.from} ${ends.to} ${text} --instead${lasting}`, action));
}

/** Keeps the open menu or page when the edit of a link is submitted: a timer may have submitted it, not a key. */
function kept({ overlay }: ConsoleState, step: ConsoleUpdateResult<ConsoleState>): ConsoleUpdateResult<ConsoleState> {
  return overlay === null ? step : { ...step, state: { ...step.state, overlay } };
}

function healed(state: ConsoleState, fault: number): ConsoleUpdateResult<ConsoleState> {
  return kept(state, runOrConfirmClusterAction(state, `heal ${fault}`, { type: 'heal', fault }));
}

function reset(state: ConsoleState, { from, to }: Link): ConsoleUpdateResult<ConsoleState> {
  const fault = findNewestLinkFault(state.status, from, to);
  return fault === null
    ? still(showFlashMessage(state, `The link from ${from} to ${to} has no faults.`, 'info'))
    : healed(state, fault.id);
}

function toggle(state: ConsoleState, link: Link): ConsoleUpdateResult<ConsoleState> {
  const fault = findNewestLinkFault(state.status, link.from, link.to);
  if (fault !== null) return healed(state, fault.id);
  const cut: ClusterAction = { type: 'link', ...link, bothWays: false, drop: 1, delayMs: [0, 0], duplicate: 0, forMs: null };
  return runOrConfirmClusterAction(state, `cut ${link.from} ${link.to}`, cut);
}

function writeExactly(state: ConsoleState, link: Link): ConsoleUpdateResult<ConsoleState> {
  const text = formatLinkImpairment(computeEditedLinkImpairment(state, link));
  const rest = text === '' ? '--delay 80ms..120ms' : `${text} --instead`;
  return openConsoleCommandLine(state, `link ${link.from} ${link.to} ${rest}`);
}
