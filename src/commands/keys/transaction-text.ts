/**
 * Transactions in the language of etcdctl: comparisons such as `version(lock) = 0`, and operations
 * such as `put lock ann`.
 */

import { type CommandLineWord, splitCommandLine } from '../../base/text/command-line-words.ts';
import { UsageError } from '../../base/usage-error.ts';
import type {
  ExpectedOperand,
  TransactionRequest,
  TransactionStep,
} from '../../client/transaction.ts';
import type { Dialect } from '../../cluster/driver.ts';
import type { CommandArgs } from '../command.ts';
import { getRequiredArgument } from '../common-args.ts';
import { type Flags, flag } from '../flag.ts';
import { type CommandSyntax, parseCommandArguments } from '../parse-arguments.ts';
import { assertBoundsNotEmpty } from './empty-bound.ts';
import { KEY_TTL_FLAG, leaseFlag, parseExpiry, parseLeaseId } from './transactional-store.ts';

type Comparison = NonNullable<TransactionRequest['compare']>[number];

const COMPARED = {
  value: 'value',
  val: 'value',
  version: 'version',
  ver: 'version',
  create: 'createRevision',
  c: 'createRevision',
  mod: 'modRevision',
  m: 'modRevision',
  lease: 'lease',
} as const;
const COMPARISON =
  /^(\w+)\s*\(\s*("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^()\s]+)\s*\)\s*(!=|==?|<=?|>=?)\s*(.*)$/s;
const EXAMPLE =
  'write a comparison like version(KEY) = 0 or value(KEY) = "text", or an operation: put KEY VALUE, get KEY, del KEY';

const SWITCH = flag.switch('');
const key = { name: 'key', kind: 'key', summary: 'the key', required: true } as const;
const value = { name: 'value', kind: 'value', summary: 'the new value', required: true } as const;
const end = {
  name: 'end',
  kind: 'key',
  summary: 'the key before which to stop',
  required: false,
} as const;

interface Operation {
  readonly name: string;
  readonly parse: (words: readonly CommandLineWord[], dialect: Dialect) => TransactionStep;
}

function operation<F extends Flags>(
  syntax: CommandSyntax<F>,
  toStep: (key: string, args: CommandArgs<F>, dialect: Dialect) => TransactionStep,
): Operation {
  const parse: Operation['parse'] = (words, dialect) => {
    const args = parseCommandArguments(syntax, words);
    return toStep(getRequiredArgument(args, 'key'), args, dialect);
  };
  return { name: syntax.name, parse };
}

const PUT_FLAGS = { lease: leaseFlag(''), ttl: KEY_TTL_FLAG };
const DEL_FLAGS = { prefix: SWITCH, fromKey: SWITCH };
const GET_FLAGS = {
  ...DEL_FLAGS,
  keysOnly: SWITCH,
  countOnly: SWITCH,
  reverse: SWITCH,
  limit: flag.integer('', 0, 1e9).default(0),
};

const OPERATIONS = [
  operation({ name: 'put', params: [key, value], flags: PUT_FLAGS }, (put, args, dialect) => ({
    put,
    value: getRequiredArgument(args, 'value'),
    ...parseExpiry(args.flags, dialect),
  })),
  operation(
    { name: 'get', params: [key, end], flags: GET_FLAGS },
    (start, { values, flags: { prefix, fromKey, ...query } }) => {
      if (!prefix && !fromKey && !values.has('end')) return { get: start };
      return {
        range: {
          ...(prefix ? { prefix: start } : { start, end: values.get('end') ?? null }),
          ...query,
        },
      };
    },
  ),
  operation({ name: 'del', params: [key], flags: DEL_FLAGS }, (start, { flags }) => {
    if (flags.prefix || flags.fromKey) assertBoundsNotEmpty([start]);
    if (flags.prefix) return { delete: { prefix: start } };
    return { delete: flags.fromKey ? { start } : start };
  }),
];

/**
 * One statement per element: comparisons, an optional `then`, operations, `else`, operations.
 * Throws UsageError.
 */
export function parseTransactionStatements(
  statements: readonly string[],
  dialect: Dialect = {},
): TransactionRequest {
  const compare: Comparison[] = [];
  const success: TransactionStep[] = [];
  const failure: TransactionStep[] = [];
  let steps: TransactionStep[] | null = null;
  for (const text of statements) {
    const statement = text.trim();
    const keyword = statement.toLowerCase();
    // An empty variable in place of a comparison would make the write unconditional.
    if (statement === '') {
      throw new UsageError('a statement of the transaction is empty', {
        next: 'leave it out, or check for an empty variable',
      });
    }
    if (keyword === 'then' && steps === null) {
      steps = success;
    } else if (keyword === 'else' && steps !== failure) {
      steps = failure;
    } else {
      const comparison = parseComparison(statement, dialect);
      if (comparison === null) {
        steps ??= success;
        steps.push(parseOperation(statement, dialect));
      } else if (steps === null) {
        compare.push(comparison);
      } else {
        throw new UsageError(`the comparison ${statement} must come before the operations`, {
          next: 'write all comparisons first',
          redactions: [[`the comparison ${statement}`, 'a comparison']],
        });
      }
    }
  }

  if (success.length + failure.length === 0) {
    throw new UsageError('the transaction has no operation', {
      next: `write one in quotes for each step: txn 'version(lock) = 0' then 'put lock ann' else 'get lock'`,
    });
  }

  return { compare, success, failure };
}

/**
 * Parses a comparison of the `txn` command, such as `version(lock) = 0`; null for a text that is
 * not a comparison.
 */
function parseComparison(statement: string, dialect: Dialect): Comparison | null {
  const [, name = '', keyText = '', operator = '', operandText = ''] =
    COMPARISON.exec(statement) ?? [];
  if (name === '') return null;

  const target = Object.hasOwn(COMPARED, name.toLowerCase())
    ? COMPARED[name.toLowerCase() as keyof typeof COMPARED]
    : null;
  if (target === null) {
    throw new UsageError(`${name}(...) cannot be compared`, {
      next: 'choose value, version, create, mod or lease',
    });
  }

  const compared = singleWord(keyText, statement);
  const operand = singleWord(operandText, statement);
  if (target === 'value') return { key: compared, value: expect(operator, operand, statement) };
  if (target === 'lease' && dialect.hasHexLeaseIds && operand !== '0') {
    return { key: compared, lease: expect(operator, parseLeaseId(operand, dialect), statement) };
  }
  if (!/^\d+$/.test(operand)) {
    throw new UsageError(`${name}(${compared}) must be compared with a number, not "${operand}"`, {
      next: `write ${name}(${compared}) = 0`,
    });
  }

  return { key: compared, [target]: expect(operator, Number(operand), statement) };
}

function expect<Operand extends string | number>(
  operator: string,
  operand: Operand,
  statement: string,
): ExpectedOperand<Operand> {
  if (operator === '=' || operator === '==') return operand;
  if (operator === '!=') return { not: operand };
  if (operator === '>') return { above: operand };
  if (operator === '<') return { below: operand };
  throw new UsageError(`unknown operator ${operator} in ${statement}`, {
    next: 'compare with =, !=, < or >',
    redactions: [[statement, 'a comparison']],
  });
}

function singleWord(text: string, statement: string): string {
  const [word, ...others] = splitCommandLine(text);
  if (word !== undefined && others.length === 0) return word.text;
  throw new UsageError(
    `${word === undefined ? 'something is missing' : 'there are too many words'} in ${statement}`,
    {
      next: 'write a comparison like value(KEY) = "text", with quotes around text that has spaces',
      redactions: [[statement, 'a comparison']],
    },
  );
}

function parseOperation(statement: string, dialect: Dialect): TransactionStep {
  const words = splitCommandLine(statement);
  const [name, ...rest] = words;
  const syntax = OPERATIONS.find((known) => known.name === operationName(name));
  if (syntax === undefined) {
    throw new UsageError(`"${statement}" is not allowed in a transaction`, {
      next: EXAMPLE,
      redactions: [[`"${statement}"`, 'a statement']],
    });
  }
  return syntax.parse(rest, dialect);
}

function operationName(word: CommandLineWord | undefined): string {
  const name = word?.text.toLowerCase() ?? '';
  if (name === 'delete') return 'del';
  if (name === 'set') return 'put';
  return name === 'range' ? 'get' : name;
}
