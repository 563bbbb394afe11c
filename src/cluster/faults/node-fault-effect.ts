/** Parses, formats and describes the options of node faults, using only the fault's descriptor. */

import { parseDuration, parseDurationRange } from '../../base/text/duration.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  type FaultedNodes,
  NODE_FAULTS,
  type NodeFaultDescriptor,
  type NodeFaultEffect,
  type NodeFaultKind,
  type NodeFaultOption,
} from '../../protocol/fault/node-faults.ts';

type Values = Readonly<Record<string, unknown>>;

const optionsOf = (
  kind: NodeFaultKind,
): readonly (readonly [name: string, option: NodeFaultOption])[] =>
  Object.entries<NodeFaultOption>(NODE_FAULTS[kind].options);

function neutralValue({ type }: NodeFaultOption): unknown {
  if (type === 'delay') return [0, 0];
  if (type === 'switch') return false;
  if (type === 'choice') return null;
  return type === 'factor' ? 1 : 0;
}

/**
 * Creates a complete node fault effect from some options. The options that are not given have no
 * effect.
 */
export function withNodeFaultDefaults<Kind extends NodeFaultKind>(
  kind: Kind,
  options: Partial<NodeFaultEffect<Kind>> | Values,
): NodeFaultEffect<Kind> {
  const neutral = Object.fromEntries(
    optionsOf(kind).map(([name, option]) => [name, neutralValue(option)]),
  );
  return { ...neutral, ...options } as NodeFaultEffect<Kind>;
}

/**
 * Parses the flags of a command that injects a node fault. Throws a UsageError, also if none of the
 * fault's options is given.
 */
export function parseNodeFaultFlags<Kind extends NodeFaultKind>(
  kind: Kind,
  flags: ReadonlyMap<string, string | true>,
): NodeFaultEffect<Kind> {
  const { advice, question }: NodeFaultDescriptor = NODE_FAULTS[kind];
  const given = optionsOf(kind).flatMap(([name, option]) => {
    const text = flags.get(option.flag);
    const value = text === undefined ? null : parseValue(option, String(text));
    return value === null ? [] : [[name, value] as const];
  });
  if (given.length === 0) throw new UsageError(question, { next: advice });
  return withNodeFaultDefaults(kind, Object.fromEntries(given));
}

/**
 * Parses the value of a node fault's option; null if the value has no effect, such as a delay of 0.
 */
function parseValue(option: NodeFaultOption, text: string): unknown {
  const refuse = (next: string): never => {
    throw new UsageError(`--${option.flag} cannot be "${text}"`, { next });
  };

  switch (option.type) {
    case 'delay': {
      const range = parseDurationRange(text);
      if (range[1] > option.maxMs) {
        throw new UsageError(`--${option.flag} is too long`, {
          next: `at most ${option.maxMs / 1_000}s`,
        });
      }
      return range[1] === 0 ? null : range;
    }
    case 'switch':
      return true;
    case 'choice':
      return option.choices.includes(text) ? text : refuse(option.choices.join(' or '));
    case 'factor': {
      const factor = /^\d*\.?\d+$/.test(text) ? Number(text) : Number.NaN;
      const isInside = factor >= option.min && factor <= option.max;
      return isInside ? factor : refuse(`write a number from ${option.min} to ${option.max}`);
    }
    case 'offset':
      return text.startsWith('-')
        ? -parseDuration(text.slice(1))
        : parseDuration(text.replace(/^\+/, ''));
  }
}

function activeOptions(
  kind: NodeFaultKind,
  effect: Values,
): readonly (readonly [option: NodeFaultOption, value: unknown])[] {
  return optionsOf(kind).flatMap(([name, option]) => {
    const value = effect[name];
    return String(value) === String(neutralValue(option)) ? [] : [[option, value] as const];
  });
}

/** Formats a node fault's effect as command flags: `--slow 20ms..80ms`, `--hang`. */
export function formatNodeFaultFlags(kind: NodeFaultKind, effect: Values): readonly string[] {
  return activeOptions(kind, effect).map(([{ flag, type }, value]) => {
    if (type === 'switch') return `--${flag}`;
    return `--${flag} ${formatValue(type, value)}`;
  });
}

function formatValue(type: NodeFaultOption['type'], value: unknown): string {
  if (type === 'delay') {
    const [min, max] = value as readonly [number, number];
    return min === max ? `${max}ms` : `${min}ms..${max}ms`;
  }
  if (type !== 'offset') return String(value);
  const ms = Number(value);
  return ms % 1_000 === 0 ? `${ms / 1_000}s` : `${ms}ms`;
}

export function describeNodeFault(kind: NodeFaultKind, effect: Values, hit: FaultedNodes): string {
  return activeOptions(kind, effect)
    .map(([option, value]) =>
      (option.describe as (value: unknown, hit: FaultedNodes) => string)(value, hit),
    )
    .join(', ');
}

/**
 * Returns what nodes cannot do during a node fault with this effect: write, or run at all. Null if
 * they continue.
 */
export function operationsBlockedBy(
  kind: NodeFaultKind,
  effect: Values,
): 'writes' | 'process' | null {
  const stopped = activeOptions(kind, effect).map(([{ stops }]) => stops);
  return (['process', 'writes'] as const).find((what) => stopped.includes(what)) ?? null;
}
