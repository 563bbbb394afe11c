/**
 * `at NODE COMMAND` sends a command on keys to one node. The command itself passes the gate, with
 * that node as its store.
 */

import type { NodeId } from '../../base/brand.ts';
import { type CommandLineWord, splitCommandLine } from '../../base/text/command-line-words.ts';
import { UsageError } from '../../base/usage-error.ts';
import { capabilitiesOf } from '../../cluster/driver.ts';
import { explainMissingCapability } from '../../cluster/missing-capability.ts';
import { describeStaleness, explainFailureAt } from '../../explain/why-at-node.ts';
import type { CommandArgs, CommandContext, CommandResult, CommandSpec } from '../command.ts';
import { nodeScope } from '../common-args.ts';
import { failedResult, failureOf } from '../failure.ts';
import { ISOLATE_COMMAND } from '../faults/fault-commands.ts';
import { type PreparedCommand, prepareCommand } from '../gate.ts';
import { parseSingleNodeId } from '../node-set.ts';
import { parseCommandArguments } from '../parse-arguments.ts';
import { AT_COMMAND } from './at-command.ts';

/**
 * These need a watch, the client's session or the console's review, which are not tied to one node.
 */
const CLUSTER_WIDE_COMMANDS: readonly string[] = ['watch', 'lock', 'claim', 'retry', 'revert'];
const REFRESH_MS = 500;
const LOG_CONFLICT_ADVICE = 'to cause a log conflict: heal, then at leader --isolate put x lost';

interface Target {
  readonly name: string;
  readonly isolates: boolean;
}

/**
 * Takes `at NODE` and `--isolate` off a line. `node` is null if the line has no command after these
 * words.
 */
export function splitTargetNode(words: readonly CommandLineWord[]): {
  readonly node: Target | null;
  readonly typed: readonly CommandLineWord[];
} {
  const flag = words.find(({ text, quoted }) => !quoted && (text === '--isolate' || text === '--'));
  const isolates = flag?.text === '--isolate';
  const [first, node, ...typed] = isolates ? words.filter((word) => word !== flag) : words;
  const isSent =
    first?.text.toLowerCase() === AT_COMMAND.name && node !== undefined && typed.length > 0;
  return isSent ? { node: { name: node.text, isolates }, typed } : { node: null, typed: words };
}

/** Throws a UsageError unless the command is one on keys. */
export function assertSendableToNode({ group, name }: CommandSpec, line?: string): void {
  if (group !== 'keys and values') throw cannotSend(name, line);
}

const cannotSend = (name: string, line = `${name} without at`): UsageError =>
  new UsageError(`${name} cannot be sent to one node`, { next: `write ${line}` });

/** Throws a UsageError. */
export function prepareCommandAt(
  target: Target,
  spec: CommandSpec,
  args: CommandArgs,
  context: CommandContext,
): PreparedCommand {
  const { driver } = context;
  assertSendableToNode(spec);
  if (target.isolates) assertCanIsolate(target, context);

  // The debugger sends the whole line as a statement of its scenario.
  if (driver.debugger !== undefined) return prepareCommand(spec, args, context);
  if (CLUSTER_WIDE_COMMANDS.includes(spec.name)) throw cannotSend(spec.name);

  const node = parseSingleNodeId(target.name, nodeScope(context));
  const kv =
    driver.kvAt?.(node) ??
    driver.kv.wrap(() => () => Promise.reject(explainMissingAccess(context)));

  const prepared = prepareCommand(spec, args, { ...context, driver: { ...driver, kv } });
  const isStale = args.flags['consistency'] === 'stale';
  const run = async (): Promise<CommandResult> => {
    const result = await prepared.run();
    const failure = failureOf(result);
    const isUnanswered = ['NOT_LEADER', 'NO_QUORUM', 'UNKNOWN_OUTCOME'].includes(
      failure?.kind ?? '',
    );
    if (context.signal.aborted || !(isUnanswered || (isStale && failure === null))) return result;

    await driver.refresh(REFRESH_MS);
    if (isUnanswered) return explainFailure(result, context, node, prepared.effect !== 'reads');

    const remark = describeStaleness(driver.status(), node);
    return {
      ...result,
      trailer: [remark, ...(result.trailer === undefined ? [] : [result.trailer])].join('  '),
      notice: [remark, ...(result.notice === undefined ? [] : [result.notice])].join('; '),
    };
  };

  return target.isolates
    ? afterIsolating(node, { ...prepared, run }, context)
    : { ...prepared, run };
}

function assertCanIsolate({ name }: Target, context: CommandContext): void {
  const { driver } = context;
  if (driver.debugger !== undefined) {
    throw new UsageError(
      '--isolate is not needed in virtual time, where the leader waits for you',
      {
        next: `write isolate ${name}, and then this line without --isolate`,
      },
    );
  }
  if (driver.kvAt === undefined) throw explainMissingAccess(context);
  if (!capabilitiesOf(driver).has('link-faults')) {
    throw new UsageError(explainMissingCapability('isolate', 'link-faults'));
  }
}

/**
 * Both commands pass the gate before either runs, since an isolated leader steps down within a
 * second.
 */
function afterIsolating(
  node: NodeId,
  command: PreparedCommand,
  context: CommandContext,
): PreparedCommand {
  const args = parseCommandArguments(ISOLATE_COMMAND, splitCommandLine(node));
  const isolation = prepareCommand(ISOLATE_COMMAND, args, context);
  let isolated: CommandResult | undefined;
  return {
    ...command,
    effect: command.effect === 'reads' ? isolation.effect : command.effect,
    consequence: isolation.consequence,
    question: async (where) => {
      const first = await isolation.question(where);
      const second = await command.question(where);
      return first === null || second === null
        ? (first ?? second)
        : { ...second, text: `${first.text}; ${second.text}` };
    },
    run: async () => {
      // A repeated command isolates the node once.
      isolated ??= await isolation.run();
      return isolated.exit === 0 ? command.run() : isolated;
    },
  };
}

function explainMissingAccess({ readOnlyReason, wall }: CommandContext): UsageError {
  if (wall !== undefined && readOnlyReason !== undefined) {
    return new UsageError(`at needs the live cluster. ${readOnlyReason}`);
  }
  return new UsageError(
    'the members of this cluster forward every request, so at cannot ask one alone',
    {
      next: "leave out at; --consistency stale reads a member's own copy",
    },
  );
}

function explainFailure(
  result: CommandResult,
  { driver }: CommandContext,
  node: NodeId,
  isWrite: boolean,
): CommandResult {
  const failure = failureOf(result);
  const reason = explainFailureAt(driver.status(), node, isWrite);
  if (failure === null) return result;

  const { kind, outcome } = failure;
  if (outcome === 'unknown') {
    const message = `${reason?.cause ?? `${node} has not answered in time`}. The write may still be committed, or be discarded.`;
    // The write has no session, so `retry` cannot repeat it.
    return failedResult(
      kind,
      outcome,
      message,
      'read the key before you repeat the write',
      result.exit,
    );
  }
  if (reason === null) return result;

  const isCutOffByFault =
    reason.isInMinority &&
    driver.status().faults.some(({ kind }) => kind === 'isolate' || kind === 'partition');

  return failedResult(
    kind,
    outcome,
    `Refused: ${reason.cause}.${isWrite ? ' Nothing was written.' : ''}`,
    isCutOffByFault && isWrite ? LOG_CONFLICT_ADVICE : reason.next,
    result.exit,
  );
}
