/** The Clients view: the applications that call each node, and the faults that affect them. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ClientList, ClusterDriver, ListedClient } from '../../../cluster/driver.ts';
import { isClientFaultAction } from '../../../cluster/faults/client-faults.ts';
import {
  describeLeases,
  describeUnlisted,
  formatCallRate,
  formatClientName,
  NO_CLIENT_LIST,
  NO_CLIENTS,
} from '../../../commands/cluster/clients-command.ts';
import { COPY, FAULT_MENU, FILTER, HEAL_KEYS, LAST_VIEW, WHY_PROBLEM } from '../../actions/keys.ts';
import { MOVE_KEYS } from '../../actions/list.ts';
import { TRAFFIC_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { type Row, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, DIM, listTable, rightColumn } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { filtered, filterOf, wordFilter } from '../../state/filter.ts';
import { describeReadError, type Loading, load, NOT_LOADED, reloadMs } from '../../state/load.ts';
import { show, type View } from '../../state/pane.ts';
import { createSelection } from '../../state/selection.ts';
import { slot } from '../../state/slot.ts';
import { refuseChange, type State } from '../../state/state.ts';

const ERRORS_NOTE = "ERRORS counts the node's error responses, not the client's own timeouts.";

interface Loaded {
  readonly list: ClientList | null;
  readonly problem: string | null;
}

const data = slot<Loading & Loaded>({ ...NOT_LOADED, list: null, problem: null });

const idOf = (client: ListedClient): string => `${formatClientName(client)} ${client.node}`;

function visibleClients(state: State): readonly ListedClient[] {
  const clients = state.moment === null ? (data.get(state).list?.clients ?? []) : [];
  return filtered(
    state,
    'clients',
    clients,
    (client) => `${idOf(client)} ${client.ports.join(' ')}`,
  );
}

const selection = createSelection(visibleClients, idOf);

/** Without a named row, the menu is that of the node, which has the faults of all its clients. */
function openFaultMenu(state: State, usual: (state: State) => State): State {
  const client = selection.item(state);
  if (client === undefined) return usual(state);
  const request = { nodes: [client.node], ...(client.name !== null && { client: client.name }) };
  return refuseChange(state) ?? show(state, 'faults', request);
}

export const clientsView: View = {
  id: 'clients',
  title: 'Clients',
  key: 'C',
  about: 'the applications that call each node',
  history: ['events'],
  keys: [
    ...TRAFFIC_KEYS,
    FILTER,
    COPY,
    FAULT_MENU,
    ...HEAL_KEYS,
    WHY_PROBLEM,
    ...MOVE_KEYS,
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [wordFilter('clients')],
  list: selection.list,
  update: (state) => (state.view === clientsView.id ? selection.hold(state) : state),
  copy: (state) => ({ name: 'name', text: selection.item(state)?.name ?? undefined }),
  intercept: (state, action, run) =>
    action === FAULT_MENU.action ? openFaultMenu(state, run) : run(state),
  render: renderClientsView,
  load: loadClients,
  dueInMs: () => 1_000,
};

function loadClients(state: State): State {
  const { loadedAt, loading } = data.get(state);
  if (
    state.moment !== null ||
    loading !== null ||
    (loadedAt !== null && state.now - loadedAt < reloadMs(state))
  ) {
    return state;
  }

  return load(state, data, {
    name: 'clients',
    run: ({ driver }) => readClients(driver),
    done: (later, loaded) => data.set(later, loaded),
  });
}

async function readClients(driver: Pick<ClusterDriver, 'clients'>): Promise<Loaded> {
  try {
    return driver.clients === undefined
      ? { list: null, problem: NO_CLIENT_LIST }
      : { list: await driver.clients(), problem: null };
  } catch (error) {
    return { list: null, problem: describeReadError(error) };
  }
}

function renderClientsView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const { list, problem } = data.get(state);
  const note = (text: string): readonly Row[] => [
    panelTitle('CLIENTS', width, glyphs, filterRemark(filterOf(state, 'clients'))),
    ...wrapTextByWord(text, width - 2, glyphs.ellipsis).map((line) => textRow(` ${line}`, 'dim')),
  ];
  if (state.moment !== null) return note('Past clients are not recorded.');
  if (list === null) return note(problem ?? 'Loading the clients');

  const clients = visibleClients(state);
  const footer = [
    ...describeUnlisted(list).map((text) => textRow(` ${text}`, 'warn')),
    ...describeLeases(list).map((text) => textRow(` ${text}`, 'dim')),
    ...(clients.length === 0 ? [] : [textRow(` ${ERRORS_NOTE}`, 'dim')]),
  ].slice(0, Math.floor(height / 3));
  if (clients.length === 0) {
    return [
      ...note(list.clients.length === 0 ? NO_CLIENTS : 'No client matches. Esc clears the filter.'),
      ...footer,
    ];
  }

  const names = new Set(clients.map(({ name }) => name)).size;
  const area = { width, height: height - 1 - footer.length };
  return [
    panelTitle(`CLIENTS ${names}`, width, glyphs, filterRemark(filterOf(state, 'clients'))),
    ...listTable(
      clients,
      columnsOf(state, width),
      { cursor: selection.cursor(state) },
      area,
      glyphs,
    ),
    ...footer,
  ];
}

function columnsOf({ status }: State, width: number): Columns<ListedClient> {
  const faults = status.faults.filter(({ action }) => isClientFaultAction(action));
  const faultsOf = ({ name, node }: ListedClient): string =>
    faults
      .filter(
        ({ action, nodes }) =>
          isClientFaultAction(action) && (action.client ?? name) === name && nodes.includes(node),
      )
      .map(({ id, label }) => `${id} ${label}`)
      .join('; ');

  return [
    column(
      'CLIENT',
      100,
      (client) => [
        span(
          sanitizeUntrustedText(formatClientName(client), width),
          client.connections > 0 ? 'bold' : 'dim',
        ),
      ],
      { shrinkTo: 14 },
    ),
    column('NODE', 99, ({ node }) => node),
    column('PORT', 40, ({ ports }) => sanitizeUntrustedText(ports.join(','), width), DIM),
    rightColumn('CONNECTIONS', 50, ({ connections }) => formatWithCommas(connections)),
    rightColumn('CALLS/S', 95, formatCallRate),
    rightColumn('CALLS', 30, ({ calls }) => formatWithCommas(calls), DIM),
    rightColumn('ERRORS', 90, ({ errors }) => [
      span(formatWithCommas(errors), errors > 0 ? 'warn' : undefined),
    ]),
    rightColumn('WATCHES', 80, ({ watches }) => formatWithCommas(watches)),
    rightColumn('LEASES', 70, ({ leases }) => formatWithCommas(leases)),
    faults.length > 0 &&
      column('FAULTS', 85, (client) => sanitizeUntrustedText(faultsOf(client), width), {
        style: 'warn',
        shrinkTo: 14,
      }),
  ];
}
