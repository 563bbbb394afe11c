import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { explainFailureAt } from '../../src/explain/why-at-node.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { FAKE_NOW } from '../support/fake-picture.ts';

it('blames a cut that took two seconds to reach the nodes, before they report the silence', async () => {
  const driver = new FakeDriver();
  const id = asNodeId('n2');
  const connected = driver.status().nodes.map(({ status, ...node }) => ({
    ...node,
    status: status && {
      ...status,
      wallTime: FAKE_NOW + 2_100,
      links: status.links.map((link) => ({ ...link, silentMs: 100 })),
    },
  }));

  await driver.act({ type: 'isolate', nodes: [id], forMs: null });
  expect(explainFailureAt({ ...driver.status(), nodes: connected }, id, true)?.cause).toMatch(
    /^n2 reaches 1 of/,
  );
});
