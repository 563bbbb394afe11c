import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { DriverCapability } from '../../../src/cluster/driver.ts';
import { parseStoredFault } from '../../../src/cluster/faults/active-fault.ts';
import { isClientFaultAction } from '../../../src/cluster/faults/client-faults.ts';
import {
  formatFaultCommand,
  listLinksCutByFault,
} from '../../../src/cluster/faults/cluster-faults.ts';
import { predictActionConsequence } from '../../../src/explain/consequence.ts';
import { isClientFaultEvent } from '../../../src/explain/node-facts.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { fakeEvent } from '../../support/fake-picture.ts';
import { fakeCluster } from '../fake-cluster.ts';

async function run(
  line: string,
  capabilities: readonly DriverCapability[] = ['link-faults', 'client-faults'],
) {
  const driver = fakeCluster(undefined, capabilities);
  const { exit, lines } = await runShellLine(line, {
    driver,
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  });
  return { driver, exit, text: lines.join('\n') };
}

it.each([
  ['cut clients leader', 'cut clients n1', 'requests from clients to n1 are lost'],
  [
    'cut n1,n2 client:web',
    'cut n1,n2 client:web',
    'replies from n1, n2 to web are lost, but writes commit',
  ],
  [
    'link "client:my --both" n2 --drop 1',
    'cut "client:my --both" n2',
    'requests from my --both to n2',
  ],
  [
    'link clients n1 --delay 1s..2s --both',
    'link clients n1 --delay 1000ms..2000ms --both',
    'take 1000 to 2000 ms longer',
  ],
  [
    'lose-reply client:web n3',
    'lose-reply client:web n3 --count 1',
    'the next write of web on n3 commits',
  ],
  ['lose-reply clients n1 --share 20%', 'lose-reply clients n1 --share 0.2', '20% of the writes'],
  ['lose-reply clients n1 --share 1', 'lose-reply clients n1 --share 1', 'all writes'],
])('%s is stored as %s, and cuts no link between nodes', async (line, command, prediction) => {
  const { driver } = await run(line);
  const [action] = driver.actions;
  if (action === undefined || !isClientFaultAction(action)) {
    throw new Error('not a fault of clients');
  }

  const status = driver.status();
  expect(formatFaultCommand(action)).toBe(command);
  expect(isClientFaultEvent(fakeEvent(1, command))).toBe(true);
  const stored = {
    id: 1,
    kind: action.type,
    command,
    nodes: action.nodes,
    since: 0,
    until: null,
    owner: 'cli',
  };

  expect(parseStoredFault(stored).action).toEqual(action);
  expect(
    listLinksCutByFault(
      action,
      status.nodes.map(({ id }) => id),
    ),
  ).toEqual([]);

  expect(predictActionConsequence(status, action)).toEqual({
    level: 0,
    text: expect.stringContaining(prediction),
  });
});

it.each([
  ['cut clients client:web', 'one end of a link must be a node'],
  ['cut client: n1', 'names no client'],
  ['isolate client:web', 'cut client:web all --both'],
  ['cut web n1', 'client:web'],
  ['lose-reply web', 'names no client'],
  ['lose-reply --share 0', '--share cannot be 0'],
  ['link clients n1 --drop 30%', 'lose-reply --share 30%'],
  ['link clients n1 --duplicate 1', 'once and in order'],
  ['link clients n1 --delay 2m', '60'],
  ['link clients n1 --delay 1s --instead', 'only between nodes'],
])('refuses %s', async (line, reason) => {
  expect(await run(line)).toMatchObject({
    driver: { actions: [] },
    exit: 2,
    text: expect.stringContaining(reason),
  });
});

it.each(['cut clients n1', 'lose-reply'])(
  'refuses %s where only nodes have link faults',
  async (line) => {
    expect(await run(line, ['link-faults'])).toMatchObject({
      exit: 2,
      text: expect.stringContaining('neither on etcd'),
    });
  },
);

it('takes "clients" for the member of that name, if there is one', async () => {
  const driver = fakeCluster(undefined, ['link-faults', 'client-faults']);
  const status = driver.status();
  driver.status = () => ({
    ...status,
    nodes: status.nodes.map((node) =>
      node.id === 'n3' ? { ...node, id: asNodeId('clients') } : node,
    ),
  });

  await runShellLine('cut clients n2', {
    driver,
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  });

  expect(driver.actions).toMatchObject([{ type: 'link', from: ['clients'], to: ['n2'] }]);
});
