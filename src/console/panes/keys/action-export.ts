/** Exports the selected keys, or those of a plan, to a new file. */

import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { ClusterDriver } from '../../../cluster/driver.ts';
import { atRevision } from '../../../cluster/recording/past-keys.ts';
import { createPlanBudget } from '../../../commands/keys/change/plan.ts';
import { readKeys } from '../../../commands/keys/change/read-keys.ts';
import { visitSelection } from '../../../commands/keys/change/selection.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { startTask } from '../../state/messages.ts';
import { closed, notify, type State } from '../../state/state.ts';
import { atStage, explain, type KeyAction } from './action-state.ts';
import { keyList } from './pages.ts';

/** From a preview, the file gets all keys of that plan, including those that it would overwrite. */
async function readExported(
  { kv }: ClusterDriver,
  action: KeyAction,
  at: number | null,
  signal: AbortSignal,
): Promise<readonly KeyValue[]> {
  const kvs = [] as KeyValue[];
  const spend = createPlanBudget();
  const keep = (each: KeyValue): void => {
    spend(each);
    kvs.push(each);
  };

  const planned = action.previewed?.run.plan.changes.flatMap(({ expected }) =>
    expected.map(({ key }) => key),
  );

  if (planned === undefined) {
    await visitSelection(
      at === null ? kv : atRevision(kv, at),
      action.selections,
      { signal },
      keep,
    );
  } else {
    await readKeys(kv, planned, { signal }, keep);
  }

  return kvs;
}

export function runExport(state: State, action: KeyAction): State {
  if (action.line.text.trim() === '') {
    return atStage(state, action, 'naming', 'Type the name of a file.');
  }

  return startTask(atStage(state, action, 'running'), {
    name: 'key-action',
    changes: 'at-once',
    run: async ({ driver, signal }) => {
      try {
        const { exportToNewFile } = await import('../../../commands/transfer/export.ts');
        const kvs = await readExported(driver, action, keyList.get(state).at, signal);
        return {
          text: `Exported ${formatCountWithNoun(kvs.length, 'key')} to ${await exportToNewFile(driver.kv, action.line.text, kvs, signal)}`,
        };
      } catch (error) {
        return { problem: explain(error) };
      }
    },
    done: (later, { text, problem = '' }) => {
      if (text === undefined) return atStage(later, action, 'naming', problem);
      return action.previewed === null
        ? notify(closed(later), text)
        : atStage(later, action.previewed, 'review', text);
    },
  });
}
