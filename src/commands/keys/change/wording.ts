/** The sentences of previews and results, which the console and the commands share. */

import type { ClusterTime } from '../../../base/brand.ts';
import { formatAge } from '../../../base/text/measured-time.ts';
import { quoteConsoleShellWord, quoteWordIfNeeded } from '../../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { deadlineOf, isDeadlineId } from '../../../protocol/keys/deadline.ts';
import { countDone, type Outcome, type Run, revertsOf } from './executor.ts';
import type { Journal, JournalEntry } from './journal.ts';
import { type Batch, countKeys, type KeptKey, type PastWrite, type Plan } from './plan.ts';

const PAST_VERBS = {
  delete: 'Deleted',
  copy: 'Copied',
  rename: 'Renamed',
  revert: 'Reverted',
  prune: 'Changed',
} as const;
const NAMED_ITEMS = 3;

export type RevertEffect = 'restore' | 'replace' | 'delete';

/** What a revert does with one key, and with several. */
export const REVERT_PHRASES: Readonly<
  Record<RevertEffect | KeptKey['reason'], readonly [one: string, many: string]>
> = {
  restore: ['comes back', 'come back'],
  replace: ['gets its old value', 'get their old values'],
  delete: [
    'is deleted, because it did not exist then',
    'are deleted, because they did not exist then',
  ],
  written: [
    'stays as it is, because it was written since',
    'stay as they are, because they were written since',
  ],
  deleted: [
    'is not restored, because it was deleted since',
    'are not restored, because they were deleted since',
  ],
  'lease-expired': [
    'is not restored, because its TTL or lease has expired',
    'are not restored, because their TTLs or leases have expired',
  ],
  compacted: [
    'is not restored, because its history is compacted',
    'are not restored, because their history is compacted',
  ],
  'only-copy': [
    'stays, because its value cannot return to its old name',
    'stay, because their values cannot return to their old names',
  ],
};

export function revertEffectOf({ before, expected }: PastWrite): RevertEffect {
  if (!before) return 'delete';
  return expected === 0 ? 'restore' : 'replace';
}

export function listSome(names: readonly string[]): string {
  const more =
    names.length > NAMED_ITEMS ? ` and ${formatWithCommas(names.length - NAMED_ITEMS)} more` : '';
  return names.slice(0, NAMED_ITEMS).map(quoteWordIfNeeded).join(', ') + more;
}

const describeGroup = (keys: readonly string[], [one, many]: readonly [string, string]): string =>
  `${formatCountWithNoun(keys.length, 'key')} ${keys.length === 1 ? one : many}: ${listSome(keys)}`;

function describeGroups<T extends { readonly key: string }>(
  items: readonly T[],
  kindOf: (item: T) => keyof typeof REVERT_PHRASES,
): readonly string[] {
  return [...Map.groupBy(items, kindOf)].map(([kind, group]) =>
    describeGroup(
      group.map(({ key }) => key),
      REVERT_PHRASES[kind],
    ),
  );
}

export const describeReverts = ({ changes }: Plan): readonly string[] =>
  describeGroups(revertsOf(changes), revertEffectOf);

/** "Reverted" alone sounds as if every key still had a value. */
export function describeRevertDeletions({ applied }: Run): readonly string[] {
  const deletions = revertsOf(applied.flatMap(({ batch }) => batch)).filter(
    (write) => revertEffectOf(write) === 'delete',
  );
  return describeGroups(deletions, revertEffectOf);
}

export const describeKept = ({ kept, plan }: Run): readonly string[] => [
  ...describeGroups(kept, ({ reason }) => reason),
  ...(plan.hasLostKeys
    ? ['Some keys are not restored and cannot be listed, because their history is compacted.']
    : []),
];

export const describePassed = (passed: Journal): readonly string[] =>
  passed.map(({ label }) => `A newer change still cannot be taken back: ${label}`);

export const hasExpiredLeases = ({ kept = [] }: Plan): boolean =>
  kept.some(({ reason }) => reason === 'lease-expired');

/** Empty if none of the keys expires. */
export function describeLeases(plan: Plan, changes: Batch): readonly string[] {
  const ids = changes.flatMap((change) => change.leases);
  const leases = ids.filter((id) => !isDeadlineId(id));
  const deadlines = ids.flatMap((id) => deadlineOf(id) ?? []);
  return [
    ...(leases.length === 0 ? [] : [describeGranted(plan, leases)]),
    ...(deadlines.length === 0 ? [] : [describeDeadlines(plan, deadlines)]),
  ];
}

const countWritten = ({ verb }: Plan, count: number): string =>
  verb === 'copy'
    ? formatCountWithNoun(count, 'copy', 'copies')
    : formatCountWithNoun(count, 'key');

function describeGranted(plan: Plan, leases: readonly number[]): string {
  const { verb, dropsLeases } = plan;
  const ids = [...new Set(leases)].map(String);
  const named = `${ids.length === 1 ? 'lease' : 'leases'} ${listSome(ids)}`;
  const keys = countWritten(plan, leases.length);
  if (verb === 'delete') return `This includes ${keys} with ${named}.`;
  if (dropsLeases && verb !== 'revert') return `${keys} will outlast ${named}.`;
  return `${keys} will expire with ${named}.`;
}

function describeDeadlines(plan: Plan, deadlines: readonly ClusterTime[]): string {
  const { verb, dropsLeases, clock } = plan;
  const keys = countWritten(plan, deadlines.length);
  if (clock === undefined) return `This includes ${keys} with a time to live.`;
  if (dropsLeases && verb !== 'revert') return `${keys} will not expire.`;

  const times = deadlines
    .toSorted((one, other) => one - other)
    .map((deadline) => formatAge(deadline - clock));
  return `${keys} will expire in ${[...new Set([times[0], times.at(-1)])].join(' to ')}.`;
}

/** Says how far a run got, and why it stopped. */
export function describeProgress(run: Run): string {
  const { plan, applied, pending, stop } = run;
  const done = countDone(run);
  const verb = PAST_VERBS[plan.verb];
  const nameOf = (change: Batch[number] | undefined): string =>
    quoteConsoleShellWord(change?.key ?? '');
  const last = applied.at(-1)?.batch.at(-1);
  const hasNames = plan.changes[0]?.range === undefined;
  const reason = stop === null ? '' : ` Reason: ${stop.problem}.`;
  if (done === 0 && stop?.type !== 'unknown') return `Nothing was changed.${reason}`;
  if (stop === null) {
    return `${verb} ${done === 1 && hasNames ? nameOf(last) : formatCountWithNoun(done, 'key')}.`;
  }

  const [next = []] = pending;
  const all = formatCountWithNoun(done + countKeys(pending.flat()), 'key');
  const doubtful = hasNames
    ? [...new Set([next[0], next.at(-1)])].map(nameOf).join(' to ')
    : `the next ${formatWithCommas(countKeys(next))}`;

  const doubt = stop.type === 'unknown' ? ` The outcome is unknown for ${doubtful}.` : '';
  if (done === 0) return (doubt + reason).trim();

  return `${verb} ${formatWithCommas(done)} of ${all}${hasNames ? `, up to ${nameOf(last)}` : ''}.${doubt}${reason}`;
}

export const describeNewKeys = ({ newKeys }: Outcome): readonly string[] =>
  newKeys.length === 0
    ? []
    : [
        describeGroup(newKeys, [
          'was created meanwhile, and is not included',
          'were created meanwhile, and are not included',
        ]),
      ];

const describeCount = (count: number, state: string): readonly string[] =>
  count === 0 ? [] : [`${formatCountWithNoun(count, 'key is', 'keys are')} ${state}.`];

/** The selected keys that a copy does not write. */
export const describeUnchanged = ({
  unchanged = 0,
  leftOut = 0,
  skippedLeased = 0,
}: Plan): readonly string[] => [
  ...describeCount(unchanged, 'already equal'),
  ...describeCount(leftOut, 'left out'),
  ...describeCount(skippedLeased, 'left out because of a lease'),
];

/** What a result must mention beside its count. */
export function describeRemarks(outcome: Outcome): readonly string[] {
  const changes = outcome.applied.flatMap(({ batch }) => batch);
  return [
    ...describeUnchanged(outcome.plan),
    ...describeKept(outcome),
    ...describeNewKeys(outcome),
    ...describeLeases(outcome.plan, changes),
  ];
}

/** Why a revert has nothing to do. */
export const explainNoRevert = ({ alreadyReverted = [] }: Plan, entry?: JournalEntry): string =>
  entry?.unsettled !== undefined && alreadyReverted.length === 0
    ? 'The outcome of that change was unknown, and it was not found in the history.'
    : 'The keys are already as they were.';

export const NOT_IN_HISTORY = 'The history is too short to take all of it back.';
