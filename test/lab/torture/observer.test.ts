import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { TortureObserver } from '../../../src/lab/torture/observer.ts';
import { fakeChecks } from '../../support/fake-checks.ts';
import { FakeDriver } from '../../support/fake-driver.ts';

describe('who looks on while a cluster is tortured', () => {
  it('reports the violations that the checks of the driver have found', () => {
    const driver = new FakeDriver();
    const observer = new TortureObserver(driver);
    expect([observer.invariants, observer.violations]).toEqual([[], []]);
    driver.setChecks(fakeChecks());
    expect(observer.invariants.length).toBeGreaterThan(0);
    expect(observer.violations).toEqual([]);
    driver.setChecks(
      fakeChecks(
        { 'one-vote': 'n3 voted twice' },
        { verdict: 'not-linearizable', detail: 'a read misses a put' },
      ),
    );

    expect(observer.violations).toEqual([
      'one-vote: n3 voted twice',
      'not linearizable: a read misses a put',
    ]);

    observer.stop();
  });

  it('counts snapshots as they are taken and installed, not those on their way', () => {
    const driver = new FakeDriver();
    const observer = new TortureObserver(driver);
    for (const state of ['taken', 'sending', 'installed', 'taken'] as const) {
      driver.emit({
        text: state,
        time: Date.now(),
        raft: { type: 'snapshot', index: asLogIndex(7), state, peer: null },
      });
    }
    expect(observer.snapshots).toEqual({ taken: 2, installed: 1 });
    observer.stop();
  });
});
