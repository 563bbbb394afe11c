import { describe, expect, it } from 'vitest';
import { asNodeId, asRevision } from '../../../src/base/brand.ts';
import { runConfirmedConsoleEffect, runOrConfirmClusterAction } from '../../../src/console/update/update-commands.ts';
import type { ClusterAction, ClusterStatus } from '../../../src/ops/cluster/driver.ts';
import { consoleState } from '../../support/console-state.ts';
import { databaseOfMiB, statusesOfDatabases, statusOfFullDatabase } from '../../support/fake-databases.ts';
import { withNode } from '../../support/fake-picture.ts';

const defragment: ClusterAction = { type: 'defragment', nodes: ['n1', 'n2', 'n3'].map(asNodeId) };

/** The effects of a yes that is given after the cluster has changed to `status`. */
function confirmAfterChange(action: ClusterAction, status: ClusterStatus) {
  const { state } = runOrConfirmClusterAction(consoleState(undefined, statusesOfDatabases()), action.type, action);
  if (state.overlay?.type !== 'confirm') throw new Error('the console did not ask');
  return runConfirmedConsoleEffect({ ...state, status }, state.overlay.detail, state.overlay.yes).effects;
}

describe('a confirmed action', () => {
  // The bug: the question named a revision or a size. Under load these change, so each yes only brought the question back.
  it.each([defragment, { type: 'compact', revision: null } as const])(
    'runs although clients have written since: $type',
    (action) => {
      const written = withNode(
        statusesOfDatabases(),
        'n1',
        { database: databaseOfMiB(30, 60, 100) },
        { revision: asRevision(99_000) },
      );
      expect(confirmAfterChange(action, written)).toMatchObject([{ type: 'act', action }]);
    },
  );

  it('does not run when it would stop writes by now', () => {
    expect(confirmAfterChange(defragment, statusOfFullDatabase())).toEqual([]);
  });
});
