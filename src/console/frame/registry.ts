/** Collects the keys of all panes, and creates the first state. */

import type { KeyBinding } from '../input/keymap.ts';
import { NO_METRICS } from '../state/metrics.ts';
import { type Binding, type Panes, type Registry, registry, type View } from '../state/pane.ts';
import { NO_PREDICTIONS } from '../state/predictions.ts';
import { steadyRoundTrips } from '../state/round-trips.ts';
import { toShownStatus } from '../state/shown-status.ts';
import { goTo, type State } from '../state/state.ts';
import { NO_TRAFFIC } from '../state/traffic-generator.ts';
import { GENERAL_KEYS } from './general-keys.ts';
import { inVirtualTime } from './virtual-time.ts';

export function register({ views, overlays, docks }: Panes): Registry {
  const all = [...docks, ...views, ...overlays];
  const tabs = views.filter(({ parent }) => parent === undefined);
  const globalKeys = [
    ...tabs.map(viewKey),
    ...all.flatMap((pane) => pane.globalKeys ?? []),
    ...GENERAL_KEYS,
  ];

  const bindings = new Map(
    [...tabs.flatMap(({ keys }) => keys), ...globalKeys].map((each) => [each.action, each]),
  );

  const keymap = [...bindings.values()].map((binding): KeyBinding => {
    const { action, keys, hint, summary, needs, inVirtualTime } = binding;
    const users = tabs
      .filter((view) => view.keys.some((each) => each.action === action))
      .map(({ id }) => id);

    return {
      action,
      keys,
      hint,
      summary,
      views: globalKeys.includes(binding) ? null : users,
      ...(needs && { needs }),
      ...(inVirtualTime && { inVirtualTime }),
    };
  });

  return { views, overlays, docks, all, globalKeys, keymap };
}

const viewKey = ({ id, key, title, note }: View): Binding => ({
  action: `view-${id}`,
  keys: [key],
  label: `open ${title}`,
  group: 'views',
  hint: null,
  summary: `Open the view ${title}${note === undefined ? '' : `; ${note}`}.`,
  leavesPage: true,
  run: (state) => goTo(state, id),
});

export interface StateOptions
  extends Pick<
      State,
      | 'size'
      | 'status'
      | 'capabilities'
      | 'ownsNodes'
      | 'replay'
      | 'writable'
      | 'theme'
      | 'history'
      | 'now'
      | 'wall'
    >,
    Partial<
      Pick<
        State,
        | 'clusterFlags'
        | 'startedCluster'
        | 'createdDir'
        | 'pinned'
        | 'torture'
        | 'keymap'
        | 'isColonRequired'
        | 'metrics'
        | 'predictions'
      >
    > {}

export function createState(panes: Registry, start: StateOptions): State {
  const { keymap = panes.keymap, pinned = null } = start;
  const home = panes.views[0]?.id ?? '';
  const state: State = {
    metrics: NO_METRICS,
    predictions: NO_PREDICTIONS,
    torture: null,
    createdDir: null,
    clusterFlags: {},
    startedCluster: null,
    isColonRequired: false,
    ...start,
    status: toShownStatus(start.status, start.wall),
    pinned,
    writable: start.writable && pinned === null,
    keymap: start.capabilities.has('virtual-time') ? inVirtualTime(keymap) : keymap,
    moment: null,
    live: null,
    rate: { perSecond: 0, samples: [] },
    roundTrips: steadyRoundTrips(new Map(), start.status),
    settledAt: start.now,
    events: { items: [], dropped: 0 },
    checks: null,
    debug: null,
    traffic: NO_TRAFFIC,
    narration: null,
    lesson: null,
    view: home,
    previous: home,
    overlay: null,
    slots: new Map(),
    nodeCursor: start.status.nodes[0]?.id ?? null,
    marked: [],
    filters: {},
    typedHere: new Set(),
    transcript: [],
    nextId: 1,
    lastFailure: null,
    flash: null,
    quitArmedUntil: null,
  };

  return registry.set(
    { ...state, view: panes.views.find((view) => view.isStart?.(state))?.id ?? home },
    panes,
  );
}
