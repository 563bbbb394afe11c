/** The menu of `use` without a name: the rows of `ls`, from which the user chooses a cluster. */

import { errorMessageOf } from '../../../base/cluster-error.ts';
import { alignTextColumns } from '../../../base/text/columns.ts';
import { formatHealthCells } from '../../../commands/cluster-health.ts';
import type { ListedCluster } from '../../../commands/other-clusters.ts';
import { submitLine } from '../../actions/entered-lines.ts';
import { moveByKey, moveHint } from '../../actions/list.ts';
import { type Area, clampIndex, scrollTop } from '../../drawing/layout.ts';
import { panelTitle, paragraph } from '../../drawing/panel.ts';
import {
  clickable,
  dim,
  highlight,
  type Row,
  type Style,
  span,
  textRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { lastAnswer } from '../../state/answer.ts';
import { type Origin, startTask } from '../../state/messages.ts';
import { type List, type Overlay, overlayOf, ownState } from '../../state/pane.ts';
import { closed, notify, type State, withOverlay } from '../../state/state.ts';

interface ClusterMenu {
  readonly type: 'clusters';
  /** The entry of the command that has opened it, and where that was typed. */
  readonly id: number;
  readonly where: Origin;
  readonly names: readonly string[];
  /** Null until the clusters have answered. A name can be chosen before that. */
  readonly listed: readonly ListedCluster[] | null;
  readonly cursor: number;
}

const STYLES: Readonly<Record<ListedCluster['state'], Style>> = {
  ok: 'plain',
  stopped: 'dim',
  warning: 'warn',
  error: 'bad',
  unavailable: 'bad',
  unreachable: 'bad',
  damaged: 'bad',
};

export const clusterMenu: Overlay<ClusterMenu> = {
  type: 'clusters',
  kind: 'page',
  update: (state, message) => {
    if (message.type !== 'finished' || overlayOf(state)?.isModal) return state;
    const names = message.result.toChooseCluster;
    if (names === undefined) return state;

    const { id, where } = message;
    const cursor = Math.max(0, names.indexOf(state.status.name));
    const menu: ClusterMenu = { type: 'clusters', id, where, names, listed: null, cursor };
    return askClusters(withOverlay(lastAnswer.reset(state), menu), id);
  },
  render,
  list,
  onKey: (state, own, key) => {
    const name = keyName(key) ?? '';
    if (name === 'escape' || name === 'q') return closed(state);
    if (name !== 'enter') return moveByKey(state, list(state, own), name) ?? state;

    const chosen = own.names[own.cursor];
    return chosen === undefined || isOpen(state, chosen)
      ? closed(state)
      : submitLine(closed(state), `use ${chosen}`, own.where);
  },
  hints: (state) => [['Enter', 'switch'], moveHint(state), ['Esc', 'close']],
};

/** A cluster that was opened by its address may call itself like one of the names. */
const isOpen = ({ status }: State, name: string): boolean =>
  status.name === name &&
  (status.dir !== null || status.ownName !== undefined) &&
  !status.isReplaced;

function list(state: State, own: ClusterMenu): List {
  const count = own.names.length;
  return {
    cursor: own.cursor,
    count,
    select: (index) => withOverlay(state, { ...own, cursor: clampIndex(index, count) }),
  };
}

function askClusters(state: State, id: number): State {
  return startTask(state, {
    name: 'clusters',
    changes: 'nothing',
    run: async ({ clusters }) => (await clusters?.survey().catch(errorMessageOf)) ?? [],
    done: (later, listed) => {
      const own = ownState(later, clusterMenu);
      if (own?.id !== id) return later;
      return typeof listed === 'string'
        ? notify(withOverlay(later, { ...own, listed: [] }), listed, 'error')
        : withOverlay(later, { ...own, listed });
    },
  });
}

function describePlace(state: State, name: string, cluster: ListedCluster | undefined): string {
  return [
    ...(isOpen(state, name) ? ['this console'] : []),
    ...(cluster?.readOnly ? ['read-only'] : []),
    ...(cluster?.addresses ?? []),
  ].join('  ');
}

function render(
  state: State,
  { names, listed, cursor }: ClusterMenu,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const title = panelTitle('CLUSTERS', width, glyphs, listed === null ? [dim('asking')] : []);
  if (names.length === 0) {
    return [title, textRow(' No cluster has a name yet. raftkv-tui cluster add gives one.', 'dim')];
  }

  const clusters = names.map((name) => listed?.find((each) => each.name === name));
  const [head = '', ...lines] = alignTextColumns([
    ['CLUSTER', 'NODES', 'LEADER', 'STATE', ''],
    ...names.map((name, i) => {
      const cluster = clusters[i];
      const cells = cluster === undefined ? [name, '', '', ''] : formatHealthCells(cluster);
      return [...cells, describePlace(state, name, cluster)];
    }),
  ]);
  const rows = lines.map((line, index) => {
    const isCursor = index === cursor;
    const row = [
      span(isCursor ? `${glyphs.cursor} ` : '  ', 'key'),
      span(line, STYLES[clusters[index]?.state ?? 'ok']),
    ];
    return clickable(isCursor ? highlight(row, width, glyphs.ellipsis) : row, {
      type: 'item',
      index,
    });
  });

  const problems = clusters
    .flatMap((each) =>
      each?.detail
        ? paragraph(`${each.name}: ${each.detail}`, width, STYLES[each.state], glyphs)
        : [],
    )
    .slice(0, height >> 1);
  const room = Math.max(1, height - 2 - problems.length);
  const top = Math.max(0, scrollTop(rows.length, cursor, room));
  return [title, textRow(`  ${head}`, 'dim'), ...rows.slice(top, top + room), ...problems];
}
