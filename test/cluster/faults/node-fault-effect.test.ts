import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import {
  describeNodeFault,
  formatNodeFaultFlags,
  operationsBlockedBy,
  parseNodeFaultFlags,
  withNodeFaultDefaults,
} from '../../../src/cluster/faults/node-fault-effect.ts';
import { parseFault } from '../../../src/cluster/faults/parse-fault.ts';
import {
  NODE_FAULT_KINDS,
  NODE_FAULTS,
  type NodeFaultDescriptor,
} from '../../../src/protocol/fault/node-faults.ts';
import { activeFaultRulesSchema } from '../../../src/protocol/fault/plan-schema.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');

/** Every effect that a torture run can draw. */
const drawn = NODE_FAULT_KINDS.flatMap((kind) => {
  const { torture }: NodeFaultDescriptor = NODE_FAULTS[kind];
  return Object.entries(torture).map(([name, draw]) => ({ kind, name, draw }));
});

describe('a fault inside of nodes', () => {
  it.each(drawn)(
    '$name is parsed from its command, fits the plan, and has a description',
    ({ kind, draw }) => {
      for (let seed = 1; seed <= 50; seed += 1) {
        const effect = withNodeFaultDefaults(kind, draw(createSeededRandom(seed)));
        const flags = formatNodeFaultFlags(kind, effect);
        const words = flags.map((flag) => flag.slice(2).split(' '));
        const given = new Map(words.map(([name = '', value]) => [name, value ?? (true as const)]));
        expect(parseNodeFaultFlags(kind, given)).toEqual(effect);
        expect(
          activeFaultRulesSchema().parse({
            [`${kind}s`]: [{ node: 'n1', until: null, ...effect }],
          }),
        ).toBeDefined();
        expect(describeNodeFault(kind, effect, { nodes: [n1], leader: n2 })).toContain('n1');
        expect(parseFault(kind, `${kind} n1 ${flags.join(' ')}`, [n1])).toEqual({
          type: kind,
          nodes: [n1],
          effect,
          forMs: null,
        });
      }
    },
  );

  it.each([
    ['disk', {}, 'what should the disk do?'],
    ['disk', { slow: '0' }, 'what should the disk do?'],
    ['disk', { slow: '2m' }, '--slow is too long'],
    ['disk', { fail: 'read' }, '--fail cannot be "read"'],
    ['clock', {}, 'what should the clock do?'],
    ['clock', { rate: '3' }, '--rate cannot be "3"'],
    ['clock', { rate: 'fast' }, '--rate cannot be "fast"'],
  ] as const)('%s refuses %o', (kind, flags, message) => {
    expect(() => parseNodeFaultFlags(kind, new Map(Object.entries(flags)))).toThrow(message);
  });

  it('blocks what its most severe option blocks', () => {
    const effect = withNodeFaultDefaults('disk', { slowMs: [5, 9], hang: true });
    expect(operationsBlockedBy('disk', effect)).toBe('writes');
    expect(operationsBlockedBy('disk', { ...effect, fail: 'sync' })).toBe('process');
    expect(
      operationsBlockedBy('disk', withNodeFaultDefaults('disk', { slowMs: [5, 9] })),
    ).toBeNull();
  });
});
