/** Describes configurations and their changes as text, for logs and events on screen. */

type MemberLists = Readonly<Record<'voters' | 'outgoing' | 'learners', readonly string[]>>;

const without = (ids: readonly string[], others: readonly string[]): readonly string[] =>
  ids.filter((id) => !others.includes(id));
const clause = (words: string, ids: readonly string[]): readonly string[] =>
  ids.length === 0 ? [] : [`${words} ${ids.join(' ')}`];

/** `voters n1 n2; learner n3`, or `joint, adding n3: old n1 n2; new n1 n2 n3`. */
export function describeMembers({ voters, outgoing, learners }: MemberLists): string {
  const learning = clause(learners.length === 1 ? 'learner' : 'learners', learners);
  if (outgoing.length === 0) {
    return [...clause(voters.length === 1 ? 'voter' : 'voters', voters), ...learning].join('; ');
  }
  const changes = [
    'joint',
    ...clause('adding', without(voters, outgoing)),
    ...clause('removing', without(outgoing, voters)),
  ];
  return `${changes.join(', ')}: ${[...clause('old', outgoing), ...clause('new', voters), ...learning].join('; ')}`;
}

/** Null if the members are the same. Steps between the two configurations may have been missed. */
export function describeMemberChange(before: MemberLists, after: MemberLists): string | null {
  if (describeMembers(before) === describeMembers(after)) return null;
  if (after.outgoing.length > 0) return `members: ${describeMembers(after)}`;

  const voted = before.outgoing.length > 0 ? before.outgoing : before.voters;
  const changes = [
    ...clause('added learner', without(after.learners, before.learners)),
    ...clause('added voter', without(after.voters, voted)),
    ...clause(
      'removed',
      without([...new Set([...voted, ...before.learners])], [...after.voters, ...after.learners]),
    ),
  ];

  return `${changes.length === 0 ? 'members' : changes.join(', ')}: ${describeMembers(after)}`;
}
