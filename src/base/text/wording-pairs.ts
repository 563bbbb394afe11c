/**
 * Texts in two wordings: the one on screen, and that of release 0.1.0, which `--json` keeps. A text that changes on screen gets a
 * pair here.
 */

/**
 * A text on the screen and its wording in release 0.1.0. `{1}` stands for any text, `{~1}` for a text that itself has
 * two wordings.
 */
export type ScreenAndJsonWording = readonly [screen: string, released: string];

export const SCREEN_AND_JSON_ELECTION_REASONS: readonly ScreenAndJsonWording[] = [
  ['on request', 'asked to'],
  ['no heartbeat from a leader', 'no leader in sight'],
  ['connection to leader {1} lost', '{1} seems to be gone'],
  ['no heartbeat from {1} for {2} ms', 'no word from {1} for {2} ms'],
  ['pre-votes: {1}', 'encouraged by {1}'],
  ['not enough pre-votes', 'too few answered the pre-vote'],
  ['no candidate won', 'nobody won the election'],
  ['{1} transfers leadership', '{1} hands over'],
  ['{1} has newer term {2}', '{1} is in term {2}'],
  ['{1} asks for votes in term {2}', '{1} campaigns in term {2}'],
  ['its log misses entries', 'the log misses entries'],
  ['its disk does not respond', 'the disk is stuck'],
  ['a lease may rely on its vote', 'a lease may rest on its vote'],
  ['no majority connected for {1} ms', 'no majority heard for {1} ms'],
];

export const SCREEN_AND_JSON_EVENTS: readonly ScreenAndJsonWording[] = [
  ['paused (pid {1})', 'stands still (pid {1})'],
  ['resumed (pid {1})', 'goes on (pid {1})'],
  ['paused (pid {1}) at {2}', 'stands still (pid {1}) at {2}'],
  ['resumed (pid {1}) at {2}', 'goes on (pid {1}) at {2}'],
  ['connected', 'in reach'],
  ['connected at {1}', 'in reach at {1}'],
  ['not reachable', 'out of reach'],
  ['not reachable at {1}', 'out of reach at {1}'],
  ['deletes entry {1}: it conflicts with the log of leader {2}', 'cuts entries {1} to {1}: leader {2} has others there'],
  [
    'deletes entries {1} to {2}: they conflict with the log of leader {3}',
    'cuts entries {1} to {2}: leader {3} has others there',
  ],
  ['steps down and has no leader yet in term {1}', 'steps down and waits for a leader in term {1}'],
  ['has no leader yet in term {1}', 'waits for a leader in term {1}'],
  ['is a learner, without a vote, in term {1}', 'learns without a vote in term {1}'],
  ['starts an election for term {1}', 'stands for election in term {1}'],
  ['{1} for term {2}: granted by {3}', '{1} for term {2}: {3} agrees'],
  ['{1} for term {2}: refused by {3} ({~4})', '{1} for term {2}: {3} refuses ({~4})'],
  ['{1} for term {2}: refused by {3}', '{1} for term {2}: {3} refuses'],
  ['it voted for another candidate', 'it has voted for another'],
  ['starts to transfer leadership to {1}', 'begins to hand leadership to {1}'],
  ['tells {1} to start an election now', 'tells {1} to stand for election now'],
  ['could not transfer leadership to {1}', 'gives up handing leadership to {1}'],
  [
    'has damaged log entries: no vote until a leader has restored them',
    'lost entries to damage: has no vote until a leader has given them back',
  ],
  ['has restored its log, and votes again', 'is repaired: its log is whole again, and it votes'],
  ['took a snapshot up to entry {1}', 'has a snapshot up to entry {1}'],
  ["installed {1}'s snapshot up to entry {2}", "has installed {1}'s snapshot up to entry {2}"],
];

export const SCREEN_AND_JSON_VOTE_REFUSALS: readonly ScreenAndJsonWording[] = [
  [
    'it gets heartbeats from a leader, so it grants no pre-vote: one bad link does not replace a working leader (dissertation §9.6)',
    'it hears a leader, and whoever hears one grants no pre-vote: one bad link deposes nobody (dissertation §9.6)',
  ],
  [
    'a leader may still hold a lease that relies on this vote (dissertation §6.4.1)',
    'a leader that it answered may still hold a lease, which rests on this vote (dissertation §6.4.1)',
  ],
  ['it voted for another candidate in this term (Raft §5.2)', 'it has given its one vote of this term to another (Raft §5.2)'],
  [
    'its log lost entries, so it has no vote until they are restored (docs/decisions/0005-repair.md)',
    'its log lost entries, so its word proves nothing until it has them again (docs/decisions/0005-repair.md)',
  ],
  [
    "the candidate's log is behind its own: such a leader could lose committed entries (Raft §5.4.1)",
    "the candidate's log is behind its own: such a leader could lose what is committed (Raft §5.4.1)",
  ],
  ['its disk does not respond, so it cannot save a vote', 'its disk does not answer, so it could not keep its promise'],
];

export const SCREEN_AND_JSON_EXPLANATIONS: readonly ScreenAndJsonWording[] = [
  ['{1} refuses: {~2}.', '{1} refuses: {~2}.'],
  ['{1} refuse: {~2}.', '{1} refuse: {~2}.'],
  ['{1} after it started the election: {2}', '{1} after it stood: {2}'],
  ['{1} started an election at {2}: {~3}.', '{1} stood for election at {2}: {~3}.'],
  ['{1} started an election at {2}.', '{1} stood for election at {2}.'],
  ['{1} before. Then, {2} before the election: {~3}.', '{1} before. Then, {2} before the election: {~3}.'],
  [
    'Entry {1} is committed, and part of the snapshot of {2}.',
    'Entry {1} is committed, and so old that {2} keeps it in its snapshot.',
  ],
  [
    'Entry {1} is committed: no node reports it on its disk now, {2} are enough.',
    'Entry {1} is committed: it is on no disk that is known, {2} are enough.',
  ],
  [
    'Entry {1} is not committed: it is not yet on any disk, and {2} are needed.',
    'Entry {1} is not committed: it is on no disk that is known, 0 of the {2} that are needed.',
  ],
  ['Entry {1} exists, but no node reports it now.', 'Entry {1} is in some log, but no node tells of it now.'],
  ['Entry {1} is committed, as {2} reports.', 'Entry {1} is committed: {2} knows that it is.'],
  ['Entry {1} is committed, as {2} report.', 'Entry {1} is committed: {2} know that it is.'],
  ['There is no leader, so nothing can be committed now.', 'No node leads, so nothing is committed now.'],
  ['It is from an older term, T{1}: it commits {2}', 'It is of T{1}: it commits {2}'],
  ['It will be committed in a moment.', 'The commit is on its way.'],
  ['{1} does not have it: {~2}.', '{1} lacks it: {~2}.'],
  [
    '{1} has another entry here, of term {2}: it will be deleted once {3} reaches {1}.',
    '{1} has another entry here, of term {2}: it will be truncated once {1} hears {3}.',
  ],
  ['It is the only node, so it needs no followers.', 'It is the only node, so it needs nobody.'],
  [
    'It keeps leading because {1} follows it: {2} of {3} nodes, {4} are needed.',
    'It stays because {1} hears it: {2} of {3}, {4} are needed.',
  ],
  [
    'It keeps leading because {1} follow it: {2} of {3} nodes, {4} are needed.',
    'It stays because {1} hear it: {2} of {3}, {4} are needed.',
  ],
  [
    'Only {1} of {2} nodes follow it and {3} are needed: it will step down.',
    'Only {1} of {2} hear it and {3} are needed: it will step down.',
  ],
  [
    '{1} still acts as leader of term {2}; without a majority it cannot commit anything.',
    '{1} still believes to lead term {2}; without a majority it can commit nothing there.',
  ],
  ['Its election is not among the recorded events.', 'How it was elected is not among the events recorded so far.'],
  ['The last leader was {1}, elected in term {2} at {3}.', '{1} led term {2}, which it had won at {3}.'],
  [
    'There is no leader: {1} of {2} nodes are connected, and an election needs {3}.',
    'No node leads: {1} of {2} can work together, and an election needs {3}.',
  ],
  ['There is no leader, and some nodes refuse connections.', 'No node leads, and some refuse each other.'],
  [
    'There is no leader now, although {1} of {2} nodes could elect one.',
    'No node leads now, although {1} of {2} could elect one.',
  ],
  ['{1} cannot take part: {~2}.', '{1} cannot take part: {~2}.'],
  ['{1} reaches no other node{2}', '{1} reaches nobody{2}'],
  [
    'The first node whose election timeout ends will start an election.',
    'Nobody stands yet: the first node whose election timer runs out will.',
  ],
  [
    '{1} is a candidate in term {2} ({3} recorded attempt): {~4}.',
    '{1} stands for election in term {2}, for the {3} time in what is recorded: {~4}.',
  ],
  ['{1} is a candidate in term {2}: {~3}.', '{1} stands for election in term {2}: {~3}.'],
  ['{1} is a candidate in term {2}.', '{1} stands for election in term {2}.'],
  [
    '{1} asks for pre-votes for term {2} ({3} recorded attempt): {~4}.',
    '{1} asks for pre-votes for term {2}, for the {3} time in what is recorded: {~4}.',
  ],
  ['{1} asks for pre-votes for term {2}: {~3}.', '{1} asks for pre-votes for term {2}: {~3}.'],
  ['its election timeout ended', 'its election timer ran out'],
  ['Other faults on it: {1}', 'Also set on it: {1}'],
  [
    '{1} is repairing its log, which lost entries: it has no vote and cannot become leader until a leader has restored them.',
    '{1} is repairing its log, which lost entries with its disk or a part of it: it neither votes nor stands for election until a leader has given them back.',
  ],
  [
    '{1} still acts as leader of term {2}, but other nodes are in term {3}.',
    '{1} believes to lead term {2}, but term {3} has begun elsewhere.',
  ],
  [
    'Without a majority it cannot commit anything; it steps down when it learns of the newer term.',
    'Without a majority it can commit nothing; it steps down when it hears the newer term.',
  ],
  ['It gets no messages from {1}, the leader of term {2}: {3}', 'It does not hear {1}, which leads term {2}: {3}'],
  [
    'Pre-votes do not raise the term, so they do not disturb the other nodes.',
    'As long as these are only pre-votes no term grows, and it disturbs nobody.',
  ],
  [
    '{1} is in term {2} and has no leader. Without a heartbeat it asks for pre-votes in {3} ms.',
    '{1} waits in term {2} and knows no leader. Unless it hears one it asks for pre-votes in {3} ms.',
  ],
  ['{1} is in term {2} and has no leader.', '{1} waits in term {2} and knows no leader.'],
  [
    '{1} follows {2} in term {3}: it does not know yet that {4} leads term {5}.',
    '{1} follows {2} in term {3}: it has not heard yet that {4} leads term {5}.',
  ],
  ['Its log is up to date; {1} receives its replies.', 'It has everything that is committed: {1} hears it answer.'],
  [
    'Its log has all that {1} knows to be committed; {1} has not received a reply yet.',
    'It has everything that {1} knows to be committed, and {1} has not heard it answer yet.',
  ],
  [
    '{1}, never reached a majority and conflict with the log of {2}: they will be deleted (Raft §5.3).',
    '{1}, never reached a majority; {2} has others there, so they will be truncated (Raft §5.3).',
  ],
  ['{1} is still searching for the last entry that both logs have', '{1} is still looking for the place where its log agrees'],
  ['It lacks {1}: {~2}.', 'It lacks {1}: {~2}.'],
  ['{1}: it is down: {~2}.', '{1}: it is down: {~2}.'],
  ['it is down: {~1}', 'it is down: {~1}'],
  ['{1}: its process is paused: {~2}.', '{1}: its process is paused: {~2}.'],
  ['its process is paused: {~1}', 'its process is paused: {~1}'],
];

export const SCREEN_AND_JSON_REFUSALS: readonly ScreenAndJsonWording[] = [
  [
    'It was sent, but no reply came in time. If the leader lost its majority, the write may still be committed later, or be deleted from the log. retry sends it again under the same number, so it is never applied twice.',
    'It was sent and no answer came in time. The leader may have lost its majority after taking it: it may be in the log and commit later, or be truncated. retry asks again under the same number, which can never apply it twice.',
  ],
  [
    'The queue of the node was full, so it refused the request at once. Nothing was done.',
    'More was waiting than the node admits, so it refused at once instead of letting everyone wait. Nothing was done.',
  ],
  [
    'The disk of the leader is full. It accepts only reads and deletes until there is free space, or until another node leads. Nothing was done.',
    'The disk of the leader is full. It takes nothing but reads and deletes until there is room, or until a node with room leads. Nothing was done.',
  ],
  [
    'No request was refused here. A shell and the console remember the latest refusal.',
    'No request has been refused here: a shell and the console remember the newest one that was.',
  ],
  ['Now {1} leads term {2}: the request would succeed.', 'By now {1} leads term {2}: it would go through.'],
  ['{1}: {~2} (at {3})', '{1}: {~2} (at {3})'],
];

/**
 * Results of actions, and errors with their next step, in the wording on the screen and in that of release 0.1.0, which `--json`
 * keeps.
 */
export const SCREEN_AND_JSON_RESULTS: readonly ScreenAndJsonWording[] = [
  ['a fault is active', 'something is broken already'],
  ['run heal first', 'heal ends all faults'],
  ['add --yes to confirm', 'add --yes to do it without being asked'],
  [
    'get the value, then cas KEY OLD NEW: it changes nothing if another client was faster',
    'get the value, then cas KEY OLD NEW: it changes nothing if somebody else was quicker',
  ],
  ['some nodes are not running', 'not all nodes run'],
  [
    'as text: raftkv-tui learn {1} --plain; without questions: --json --answers LIST',
    'raftkv-tui learn {1} --plain gives it as text, --json --answers LIST without anybody',
  ],
  ['run it without --console: progress is printed in lines', 'leave it out: progress is told in lines'],
  [
    'a scenario injects faults, so it needs a cluster on this machine',
    'a story needs the folder of its cluster: it breaks things',
  ],
  ['the scenario has {1} nodes, but {2}', 'the story has {1} nodes, but {2}'],
  [
    'the scenario needs a cluster that takes snapshots after few entries: play it on a fresh one',
    'the story needs a cluster that takes snapshots after few entries: tell it on a fresh one',
  ],
  ['asked {1} to transfer leadership to {2}', 'asked {1} to hand leadership to {2}'],
  ['asked {1} to start an election', 'asked {1} to stand for election'],
  ['{1} is already the leader.', '{1} leads already.'],
  ['{1} is not running: it cannot become leader.', '{1} does not run: it cannot lead.'],
  ['{1} is not running: it cannot start an election.', '{1} does not run: it cannot stand for election.'],
  ['There is no leader now.', 'No node leads now: there is nothing to hand over.'],
  ['there is no leader now', 'no node leads now'],
  ['there is no leader to copy the data from', 'no node leads now: there is nobody to fill it from'],
  ['{1} is the leader: its data are the ones to copy', '{1} leads: it has nobody to be filled from'],
  ['transfer makes another node leader', 'transfer hands over'],
  ['Timed out; nothing was changed.', 'Nothing was changed when time ran out.'],
  ['Timed out; nothing was changed. Last error: {1}', 'Nothing was changed when time ran out. Last trouble: {1}'],
  ['Cancelled; nothing was changed.', 'Nothing was changed when it was cancelled.'],
  ['Cancelled; nothing was changed. Last error: {1}', 'Nothing was changed when it was cancelled. Last trouble: {1}'],
  [
    'Timed out without an answer; the write may have been applied.',
    'No answer before time ran out; the write may have been applied.',
  ],
  [
    'Timed out without an answer; the write may have been applied. Last error: {1}',
    'No answer before time ran out; the write may have been applied. Last trouble: {1}',
  ],
  [
    'Cancelled without an answer; the write may have been applied.',
    'No answer before it was cancelled; the write may have been applied.',
  ],
  [
    'Cancelled without an answer; the write may have been applied. Last error: {1}',
    'No answer before it was cancelled; the write may have been applied. Last trouble: {1}',
  ],
  ['unexpected argument "{1}"', '"{1}" is one word too many'],
  ['which command should run {1} times?', 'what is to be run {1} times?'],
  ['a ring needs at least 4 nodes', 'in a ring of three everybody is beside everybody'],
  ['a bridge needs at least 3 nodes', 'a bridge needs two others'],
  ['{1} is also part of {2}', '{1} stands in {2} as well'],
  [
    'name each node once, n1,n2 / n3,n4,n5, or use one node as a bridge: n1,n2,n3 / n3,n4,n5',
    'name each node once, n1,n2 / n3,n4,n5, or let one be a bridge: n1,n2,n3 / n3,n4,n5',
  ],
  ['no node is selected', 'no node is marked'],
  ['a link needs two different nodes', 'a link has two ends'],
  ['the output format cannot be set here', 'nothing is remembered here'],
  ['write -w FORM after the command', 'write -w FORM behind the command'],
  ['free space on the disk of the leader: writes then continue', 'free space on the disk of the leader: it goes on by itself'],
  [
    'ask for a newer revision; history KEY lists the versions that the nodes keep',
    'ask for a newer revision; history KEY tells how far back the nodes remember a key',
  ],
  [
    'read the key before you repeat the write; in a shell, retry sends it again and never applies it twice',
    'read the key before you repeat the write; in a shell, retry asks again and never applies it twice',
  ],
];

export const SCREEN_AND_JSON_LESSON_SUMMARIES: readonly ScreenAndJsonWording[] = [
  [
    'Who becomes leader, how, and how long the cluster has none.',
    'Who leads, how it comes about, and how long a cluster is without.',
  ],
  [
    'Three candidates, none of them wins, and why that costs time but never safety.',
    'Three candidates, nobody wins, and why that costs time and never safety.',
  ],
  [
    'What to answer a client when the result is unknown, and what happens to its write.',
    'What a client may be told while nobody can know, and what becomes of its write.',
  ],
  [
    'Why a leader must check with a majority before a read, and what happens if it does not.',
    'Why even a leader must ask before it answers, and what one gets when it need not.',
  ],
  [
    'Why a leader cannot commit an entry of an older term by counting copies.',
    'An entry on most disks that is not committed, and is lost; and the rule that keeps it harmless.',
  ],
  [
    'What a network partition costs: which clients lose what, and for how long.',
    'What is given up while a network is broken: by whom, for whom, and for how long.',
  ],
  [
    'Count the comparisons of a search, and measure the comparison table of the textbooks yourself.',
    'A search with its comparisons counted, and the table of the textbooks measured on the spot.',
  ],
];
