import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { type AdviceTarget, formatCommand } from '../commands/advised-command.ts';
import { COMMAND_REGISTRY } from '../commands/registry.ts';

/**
 * An explanation, and the line to type as the shell takes it. `$1` at its end stands for the first
 * argument.
 */
type Answer = readonly [explanation: string, line: string];

const START: Answer = ['to create or resume a cluster', 'start'];
const START_NODE: Answer = ['to start one node again', 'restart $1'];
const STOP_NODE: Answer = ['to stop one node', 'kill $1'];
const REMOVE_NODE: Answer = ['to remove a node from the cluster', 'member remove $1'];
const REMOVE_CLUSTER: Answer = [
  'to delete a stopped cluster with all its data',
  'rm --cluster NAME',
];
const DELETE_KEY: Answer = ['to delete a key', 'del $1'];
const DELAY: Answer = ['to delay messages', 'link n1 n2 --delay 100ms'];
const LOSE: Answer = ['to lose messages', 'link n1 n2 --drop 30%'];
const SHELL: Answer = ['to open the shell', 'sh'];

/**
 * For words that are not commands. Each pattern is matched against the lower-case word, and the
 * first match counts.
 */
export const COMMAND_GUESSES: readonly (readonly [names: RegExp, ...answers: Answer[]])[] = [
  [/^(redis-cli|etcdctl)$/, ['leave out the name of the program, as in', 'get KEY']],
  [
    /^blame$/,
    ['in a terminal, the history of a key names the token of each recent change', 'history $1'],
  ],
  // The fault menu, and other tools that inject faults
  [/^(latency|delay|jitter)$/, DELAY],
  [/^slow$/, DELAY, ['to slow a disk down', 'disk n1 --slow 50ms']],
  [/^drop$/, LOSE, ['to delete a key', 'del KEY']],
  [/^loss$/, LOSE],
  [/^duplicate$/, ['to deliver messages twice', 'link n1 n2 --duplicate 30%']],
  [/^crash$/, ['to kill a node', 'kill n1'], ['to cut its power', 'power-loss n1']],
  [/^power$/, ['to kill a node as a power cut would', 'power-loss n1']],
  [/^split$/, ['to split the cluster', 'partition minority']],
  [/^bridge$/, ['to let only one node reach both halves', 'partition bridge n1']],
  [/^ring$/, ['to let each node reach only its neighbours', 'partition ring']],
  [/^election$/, ['to let a node try to get elected', 'elect n1']],
  // redis-cli
  [/^--scan$/, ['to list the keys that begin with a prefix', 'keys PREFIX']],
  [
    /^(p?expire(at)?|persist|getex)$/,
    [
      'a time to live is set with the value, and without --ttl the key stays',
      'put KEY VALUE --ttl 30s',
    ],
  ],
  [
    /^p?ttl$/,
    ['to see the time that a key has left', 'get KEY'],
    ['in a script, with the lease that get --json shows', 'lease ttl ID'],
  ],
  [/^exists$/, ['exists takes one key; to read several', "txn 'get a' 'get b'"]],
  [/^(info|ping|health|leader|whoami)$/, ['to see every node and the leader', 'status']],
  [/^(count|dbsize|size|len|wc)$/, ['to count the keys', 'range --count']],
  [/^mget$/, ['a transaction reads several keys at one revision', "txn 'get a' 'get b'"]],
  [/^mset(nx)?$/, ['a transaction writes several keys in one step', "txn 'put a 1' 'put b 2'"]],
  [/^getdel$/, ['a transaction reads and deletes in one step', "txn 'get KEY' 'del KEY'"]],
  [/^(renamenx|move)$/, ['a rename replaces no key unless you add --overwrite', 'rename OLD NEW']],
  [
    /^(h(m?[gs]et|setnx|getall|del|keys|vals|exists|len|incrby|scan)|b?[lr](push|pop)|l(range|len|index|rem)|[sz](add|rem|card|scan)|s(is)?members?|z(range|score)|x(add|read|range)|type|mkdir)$/,
    [
      'a value is text or bytes; give each field or member a key under one prefix, and list them',
      'range --prefix P',
    ],
  ],
  [
    /^(incr|decr|incrby(float)?|decrby|append|getset)$/,
    ['get the value, then write it only if no other client was faster', 'cas KEY OLD NEW'],
  ],
  [
    /^(multi|discard|eval|transaction|begin|commit)$/,
    ['txn runs several operations atomically', "txn 'put a 1' 'put b 2'"],
  ],
  [/^exec$/, ['txn runs several operations atomically', "txn 'put a 1' 'put b 2'"], SHELL],
  [
    /^(select|context)$/,
    [
      'a cluster has one set of keys, and at a prompt use NAME switches to another; to change the default',
      'config set cluster NAME',
    ],
  ],
  [/^(flush(all|db)?|truncate)$/, ['to delete all keys', 'del --all']],
  [/^publish$/, ['a write reaches every watch of its key', 'put KEY VALUE']],
  [/^(monitor|p?subscribe|events|tail|follow)$/, ['to see every change', 'watch --prefix ""']],
  [/^(bgsave|save|dump)$/, ['nodes take snapshots by themselves; to save all keys', 'backup FILE']],
  [/^(memory|strlen|du|df)$/, ['to see the size of each prefix', 'usage']],
  [/^client$/, ['to list the clients', 'clients']],
  [/^(failover|replicaof|slaveof)$/, ['nodes elect their leader; to choose one', 'transfer n2']],
  // etcdctl
  [
    /^(auth|user|role|acl|login)$/,
    ['access is by token, which a client gives with --token-file; to list the tokens', 'token ls'],
  ],
  [/^alarm$/, ['to list what is wrong, a full quota included', 'doctor']],
  [/^endpoint$/, ['to see every node', 'status']],
  [/^defrag$/, ['nodes take snapshots by themselves; to drop old versions', 'compact']],
  [
    /^version$/,
    ['for the version of this program', '--version'],
    ['for those of the nodes', 'member'],
  ],
  [
    /^make-mirror$/,
    ['to save the keys', 'export FILE'],
    ['to load them into the other cluster', 'import FILE'],
  ],
  // Docker and the Unix shell
  [/^(shell|repl|cli|bash)$/, SHELL],
  [/^(up|run|create|new|launch|serve|server|compose)$/, START],
  [/^(down|shutdown|halt)$/, ['to stop the nodes and keep their data', 'stop']],
  [
    /^(destroy|purge|prune|wipe|clean|teardown)$/,
    REMOVE_CLUSTER,
    ['to delete only its keys', 'del --all'],
  ],
  [/^(remove|erase|unset|rmdir)$/, DELETE_KEY, ['to delete a folder of keys', 'del --prefix P']],
  [
    /^(scale|resize|grow|shrink|join)$/,
    ['to add a node', 'member add'],
    ['to remove one', 'member remove NODE'],
  ],
  [/^(ps|container|containers)$/, ['to list the nodes', 'nodes'], ['to list the clusters', 'ls']],
  [/^(list|dir|tree|ll)$/, ['to list the keys', 'keys'], ['to list the clusters', 'ls']],
  [/^(top|stats|console|dashboard|ui|tui|connect|open)$/, ['to open the console', 'attach']],
  [
    /^logs?$/,
    ['each node writes NODE/node.log in the folder of its cluster; to list these folders', 'ls'],
  ],
  [
    /^(system|volume)$/,
    ['to see the size of each prefix', 'usage'],
    ['to drop old versions', 'compact'],
  ],
  [/^unpause$/, ['to let paused nodes continue', 'resume all']],
  [/^(cat|read|fetch)$/, ['to see the value of a key', 'get $1']],
  [/^add$/, ['to add a node', 'member add'], ['to set a key', 'put KEY VALUE']],
  [/^(insert|update|touch|store)$/, ['to set a key', 'put KEY VALUE']],
  [/^(find|grep)$/, ['to find words in names and values', 'search TEXT']],
  [
    /^(rollback|undelete)$/,
    ['to see recent changes', 'history --prefix ""'],
    ['to take one back', 'revert KEY'],
  ],
  [/^load$/, ['to load keys from a file', 'import FILE']],
];

const NODE = /^n\d+$/;
const ANY = /^/;
const CLUSTER_NAME = /^[a-z][\w-]*$/i;

/**
 * For commands that were given a word that they do not take. Every row whose pattern matches that
 * word counts.
 */
export const ARGUMENT_GUESSES: readonly (readonly [
  command: string,
  argument: RegExp,
  answer: Answer,
])[] = [
  ['stop', NODE, STOP_NODE],
  ['stop', CLUSTER_NAME, ['to stop the cluster of that name', 'stop --cluster $1']],
  ['start', NODE, START_NODE],
  ['start', CLUSTER_NAME, ['to start a cluster of that name', 'start --cluster $1']],
  ['rm', NODE, REMOVE_NODE],
  ['rm', CLUSTER_NAME, ['to delete the cluster of that name with all its data', 'rm --cluster $1']],
  ['rm', ANY, DELETE_KEY],
  ['ls', ANY, ['to list the keys that begin with it', 'keys $1']],
  ['status', CLUSTER_NAME, ['for the cluster of that name', 'status --cluster $1']],
  ['sh', ANY, ['to run one line in the shell', 'sh -c LINE']],
];

function formatAnswers(
  answers: readonly Answer[],
  argument: string | undefined,
  target: AdviceTarget,
): string {
  const format = (line: string): string =>
    formatCommand(
      { ...target, commands: COMMAND_REGISTRY },
      line.replace(' $1', ''),
      line.endsWith('$1') ? [argument ?? 'KEY'] : [],
    );
  return answers.map(([explanation, line]) => `${explanation}: ${format(line)}`).join('; ');
}

/** `argument` is the first one. Null if the name is not a known guess. */
export function answerCommandGuess(
  name: string,
  argument: string | undefined,
  target: AdviceTarget,
): string | null {
  const [, ...answers] = COMMAND_GUESSES.find(([names]) => names.test(name.toLowerCase())) ?? [];
  return answers.length === 0 ? null : formatAnswers(answers, argument, target);
}

/** Like `answerCommandGuess`, for a command that exists but cannot take `argument`. */
export function answerArgumentGuess(
  command: string,
  argument: string | undefined,
  target: AdviceTarget,
): string | null {
  if (argument === undefined) return null;
  // `n1` could be the name of a cluster too, but hardly ever is.
  const fits = (pattern: RegExp): boolean =>
    pattern.test(argument) && (pattern === NODE || !NODE.test(argument));
  const answers = ARGUMENT_GUESSES.flatMap(([name, pattern, answer]) =>
    name === command && fits(pattern) ? [answer] : [],
  );
  return answers.length === 0 ? null : formatAnswers(answers, argument, target);
}

/** Finds `--node NODE`, `--node=NODE` or `@NODE` in a line. `others` are its remaining words. */
export function findNodeGuess(words: readonly CommandLineWord[]): {
  readonly word: CommandLineWord;
  readonly node: string;
  readonly others: readonly CommandLineWord[];
} | null {
  const at = words.findIndex(
    ({ text, quoted }, i) =>
      !quoted && (/^--node(=|$)/.test(text) || (i === 0 ? /^@./ : /^@n\d+$/).test(text)),
  );
  const word = words[at];
  if (word === undefined) return null;
  const hasValue = word.text !== '--node';
  const node = hasValue ? word.text.replace(/^(@|--node=)/, '') : (words[at + 1]?.text ?? 'NODE');
  return { word, node, others: words.toSpliced(at, hasValue ? 1 : 2) };
}
