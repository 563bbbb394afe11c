/**
 * Describes recorded client operations as text. The result contains unescaped keys and values:
 * escape it before display.
 */
import type {
  RecordedOperation,
  RecordedRangeQuery,
  RecordedRangeResult,
  RecordedStep,
  RecordedStepResult,
} from './history.ts';

const LONGEST_VALUE = 40;
const MAX_ROWS = 4;

/**
 * Describes a recorded operation with the name of its client process, for example
 * `c1 get "x" → "5"`.
 */
export function describeOperation(operation: RecordedOperation): string {
  return `${operation.process} ${describeCall(operation)}`;
}

/**
 * Describes a recorded operation without the name of its client process, for example
 * `get "x" → "5"`.
 */
export function describeCall(operation: RecordedOperation): string {
  const request = describeRequest(operation);
  if (operation.outcome === 'unknown') return `${request} → ? (unknown)`;
  if (operation.outcome === 'failed') return `${request} (failed)`;
  const revision = operation.revision === null ? '' : ` at revision ${operation.revision}`;
  return `${request}${describeResponse(operation)}${operation.stale ? ' (stale)' : ''}${revision}`;
}

export function formatModelValue(value: string | null): string {
  if (value === null) return 'absent';
  return value.length > LONGEST_VALUE
    ? `${JSON.stringify(value.slice(0, LONGEST_VALUE))}…`
    : JSON.stringify(value);
}

/** For example `x = "5", y absent`. */
export function formatModelState(
  state: readonly (readonly [string, string | null])[],
  max = 8,
): string {
  const words = state
    .slice(0, max)
    .map(([key, value]) =>
      value === null
        ? `${formatModelValue(key)} absent`
        : `${formatModelValue(key)} = ${formatModelValue(value)}`,
    );
  return state.length > max
    ? `${words.join(', ')} and ${state.length - max} more`
    : words.join(', ');
}

function describeRequest(operation: RecordedOperation): string {
  switch (operation.op) {
    case 'put':
      return describeStep(operation);
    case 'get':
    case 'delete':
      return `${operation.op} ${formatModelValue(operation.key)}`;
    case 'cas':
      return `cas ${formatModelValue(operation.key)} from ${formatModelValue(operation.expect)} to ${formatModelValue(operation.value)}`;
    case 'range':
      return `range ${describeRange(operation.range)}`;
    case 'revoke':
      return `revoke lease ${formatModelValue(operation.lease)}`;
    case 'txn': {
      const { compare, failure, success } = operation;
      const conditions = compare.map(
        ({ equal, key, value }) =>
          `${formatModelValue(key)} ${equal ? 'is' : 'is not'} ${formatModelValue(value)}`,
      );
      const condition = conditions.length === 0 ? '' : `if ${conditions.join(' and ')} then `;
      const otherwise = failure.length === 0 ? '' : ` else ${describeSteps(failure)}`;
      return `txn ${condition}${describeSteps(success)}${otherwise}`;
    }
  }
}

const describeSteps = (steps: readonly RecordedStep[]): string =>
  `[${steps.map((step) => describeStep(step)).join('; ')}]`;

function describeStep(step: RecordedStep): string {
  if (step.op !== 'put') return `${step.op} ${formatModelValue(step.key)}`;
  const lease = step.lease === undefined ? '' : ` with lease ${formatModelValue(step.lease)}`;
  return `put ${formatModelValue(step.key)} = ${formatModelValue(step.value)}${lease}`;
}

function describeResult({ deleted, value }: RecordedStepResult): string {
  if (deleted !== undefined) return deleted ? 'deleted' : 'nothing there';
  return value === undefined ? 'done' : formatModelValue(value);
}

function describeResponse(operation: RecordedOperation): string {
  switch (operation.op) {
    case 'put':
      return '';
    case 'get':
      return ` → ${formatModelValue(operation.result?.value ?? null)}`;
    case 'delete': {
      const deleted = operation.result?.deleted ?? null;
      if (deleted === null) return '';
      return deleted ? ' → deleted' : ' → nothing there';
    }
    case 'cas': {
      const { result } = operation;
      if (result === null) return '';
      const current =
        result.current === undefined ? '' : `, now ${formatModelValue(result.current)}`;
      return result.swapped ? ' → swapped' : ` → refused${current}`;
    }
    case 'range':
      return operation.result === null ? '' : ` → ${describeRows(operation.result)}`;
    case 'revoke': {
      const deleted = operation.result?.deleted ?? null;
      return deleted === null ? '' : ` → ${deleted} keys ended`;
    }
    case 'txn': {
      const { result } = operation;
      if (result === null) return '';
      return ` → ${result.succeeded ? 'then' : 'else'} [${result.results.map(describeResult).join('; ')}]`;
    }
  }
}

function describeRange({ start, end, prefix, limit, reverse }: RecordedRangeQuery): string {
  const bounds =
    prefix !== null && start === '' && end === null
      ? `${formatModelValue(prefix)}*`
      : describeBounds(start, end, prefix);
  return `${bounds}${limit === 0 ? '' : ` limit ${limit}`}${reverse ? ' reverse' : ''}`;
}

function describeBounds(start: string, end: string | null, prefix: string | null): string {
  const within = `${formatModelValue(start)}..${end === null ? '' : formatModelValue(end)}`;
  return prefix === null ? within : `${within} with ${formatModelValue(prefix)}*`;
}

function describeRows({ kvs, count, more }: RecordedRangeResult): string {
  const rows = kvs
    .slice(0, MAX_ROWS)
    .map(({ key, value }) => `${formatModelValue(key)} = ${formatModelValue(value)}`);
  if (kvs.length > MAX_ROWS) rows.push(`and ${kvs.length - MAX_ROWS} more`);
  return `[${rows.join(', ')}]${count === null ? '' : ` of ${count}`}${more === true ? ', cut off' : ''}`;
}
