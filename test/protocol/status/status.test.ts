import { expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { hasWithdrawn, whyNotServing } from '../../../src/protocol/status/status.ts';
import { fakeStatus } from '../../support/fake-picture.ts';

const halted = { cause: 'older-disk', detail: '' } as const;
const divergence = { index: asLogIndex(5), from: [], stopped: true };

it.each([
  [{}, null, false],
  [{ divergence: { ...divergence, stopped: false } }, null, false],
  [{ repairing: true }, 'repairing', false],
  [{ repairing: true, divergence }, 'diverged', true],
  [{ repairing: true, divergence, halted }, 'halted', true],
])('gives a member with %j the reason %s for not serving', (fields, reason, isWithdrawn) => {
  const status = { ...fakeStatus('n1'), ...fields };
  expect([whyNotServing(status), hasWithdrawn(status)]).toEqual([reason, isWithdrawn]);
});
