import { expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { buildFaultRules } from '../../../src/cluster/faults/cluster-faults.ts';
import { predictActionConsequence } from '../../../src/explain/consequence.ts';
import { isOnLink } from '../../../src/explain/recent-faults.ts';
import { runScenarioScript } from '../../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { fakeClusterStatus, fakeFault } from '../../support/fake-picture.ts';

async function openCluster() {
  const env = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
  onTestFinished(() => env.close());
  const { driver } = env;
  const context = { driver, marked: [], cursor: null, signal: new AbortController().signal };
  return {
    run: async (line: string) => (await env.run(runShellLine(line, context))).lines.join('\n'),
    faults: () => driver.status().faults,
    labels: () => driver.status().faults.map(({ label }) => label),
  };
}

it.each([
  ['cut n1 all', 'cut n1 n2,n3', 'n1>n2 n1>n3'],
  ['cut all n2', 'cut n1,n3 n2', 'n1>n2 n3>n2'],
  ['cut n1 n2,n3 --both', 'cut n1 n2,n3 --both', 'n1>n2 n1>n3 n2>n1 n3>n1'],
  ['cut n1,n2 n1,n2 --both', 'cut n1,n2 n1,n2 --both', 'n1>n2 n2>n1'],
  [
    'link all all --delay 5ms --both',
    'link n1,n2,n3 n1,n2,n3 --delay 5ms --both',
    'n1>n2 n1>n3 n2>n1 n2>n3 n3>n1 n3>n2',
  ],
])('%s is one fault with one rule for each link, and one undo', async (line, label, links) => {
  const { run, faults, labels } = await openCluster();
  await run(line);
  expect(labels()).toEqual([label]);

  const rules = faults().flatMap(({ action }) => buildFaultRules(action, [], null).links);
  expect(rules.map(({ from, to }) => `${from}>${to}`).join(' ')).toBe(links);

  await run('undo');
  expect(labels()).toEqual([]);
});

it('replaces only a fault on exactly the same links, and names one that still applies', async () => {
  const { run, labels } = await openCluster();
  await run('link n1 all --delay 10ms --both');
  expect(await run('link all n1 --delay 20ms --both --instead')).not.toContain('still applies');
  expect(labels()).toEqual(['link n2,n3 n1 --delay 20ms --both']);

  expect(await run('link n1 n2 --delay 30ms --instead')).toContain(
    'Fault 2 still applies too: link n2,n3 n1 --delay 20ms --both',
  );

  await run('undo');
  await run('undo');
  expect(labels()).toEqual(['link n1 n2,n3 --delay 10ms --both']);
});

it('predicts the effect of all links together', () => {
  const { action } = fakeFault(1, 'link n1 n2,n3,n4,n5 --drop 1');
  expect(predictActionConsequence(fakeClusterStatus(5), action).text).toMatch(
    /^n1 to n2,n3,n4,n5: every message is lost; n1 loses its quorum: a new leader/,
  );
});

it('does not blame a set for the link between two nodes of one end', () => {
  const fault = fakeFault(1, 'link n1 n2,n3 --delay 200ms');
  const isBlamed = (from: string, to: string): boolean =>
    isOnLink(fakeClusterStatus(3), fault, asNodeId(from), asNodeId(to));
  expect([isBlamed('n1', 'n3'), isBlamed('n2', 'n3')]).toEqual([true, false]);
});

it('cuts a leader off from its followers in a scenario', async () => {
  const lines = [
    'cluster 5 led by n1',
    'cut leader followers',
    'wait until n1 is follower',
    'end cut leader followers',
    'wait until all agree',
  ];
  const { failure } = await runScenarioScript(
    parseScenarioScript('a.txt', lines.join('\n')),
    (shape) => VirtualEnvironment.open(shape, 1),
  );
  expect(failure).toBeNull();
});
