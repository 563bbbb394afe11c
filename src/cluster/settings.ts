/**
 * The settings that belong to a whole cluster. Their home is `settings` in the operator's
 * access.json. A change that was made on all machines instead is taken into it, so that the next
 * node gets it too.
 */

import { LIMITS } from '../base/limits.ts';
import { formatLine, type TypedFlags } from '../base/text/advised-line.ts';
import { joinWithConjunction as list } from '../base/text/wording.ts';
import type { ClusterSettings } from '../protocol/status/status.ts';

export type SettingName = keyof ClusterSettings;

/** Undefined where leaving a setting out differs from every value. */
const DEFAULTS: Required<ClusterSettings> = {
  heartbeatMs: LIMITS.heartbeatMs,
  electionMs: LIMITS.electionMs,
  leaseReads: false,
  snapshotEntries: undefined,
  historyChanges: undefined,
  quotaBytes: undefined,
  etcdApi: undefined,
};

export const SETTING_NAMES = Object.keys(DEFAULTS) as readonly SettingName[];

/**
 * `electionMs 750`, `no quotaBytes`. Equal texts mean equal settings; the port of etcd's API
 * belongs to each node.
 */
export function describeSetting(settings: ClusterSettings, name: SettingName): string {
  const value = settings[name] ?? DEFAULTS[name];
  if (value === undefined) return `no ${name}`;
  if (typeof value !== 'object') return `${name} ${value}`;
  return value.noLogin === true ? `${name} with noLogin` : name;
}

export interface SlowHeartbeat {
  /** A sentence that names both settings. */
  readonly text: string;
  /** An election timeout that fits the heartbeat. */
  readonly electionMs: number;
}

/**
 * Null unless followers time out between two heartbeats. Such settings are allowed, since they make
 * a good experiment.
 */
export function findSlowHeartbeat(
  settings: Pick<ClusterSettings, 'heartbeatMs' | 'electionMs'>,
  nodeCount: number,
): SlowHeartbeat | null {
  const { heartbeatMs = LIMITS.heartbeatMs, electionMs = LIMITS.electionMs } = settings;
  if (nodeCount < 2 || heartbeatMs < electionMs) return null;
  return {
    text: `heartbeatMs ${heartbeatMs} is not below electionMs ${electionMs}, so followers start elections between two heartbeats.`,
    electionMs: Math.min(
      (heartbeatMs * LIMITS.electionMs) / LIMITS.heartbeatMs,
      LIMITS.maxElectionMs,
    ),
  };
}

/**
 * What the last update of the operator's folder knew. It distinguishes an edit of access.json from
 * a change on the machines.
 */
export interface SettingsRecord {
  readonly written: ClusterSettings;
  /** The last values on which all nodes agreed. */
  readonly running: ClusterSettings;
}

export interface SettingsSources {
  readonly home: ClusterSettings;
  /** Null for a folder of an earlier release. */
  readonly record: SettingsRecord | null;
  /** The settings in the nodes' folders beside access.json. */
  readonly folders: readonly ClusterSettings[];
  /** The settings of each node that answers. */
  readonly running: ReadonlyMap<string, ClusterSettings>;
}

export interface ResolvedSettings {
  readonly settings: ClusterSettings;
  readonly record: SettingsRecord;
  /** Settings that access.json takes from the nodes or their folders. */
  readonly adopted: readonly SettingName[];
  /** Settings that access.json had at the last update, and that the nodes' folders must lose. */
  readonly dropped: readonly SettingName[];
}

export function resolveSettings({
  folders,
  home,
  record,
  running,
}: SettingsSources): ResolvedSettings {
  const handedOut = pick((name) =>
    folders.some((folder) => folder[name] !== undefined) ? home : {},
  );

  const last = record ?? { written: handedOut, running: handedOut };
  const live = [...running.values()];
  const sourceOf = (name: SettingName): ClusterSettings => {
    if (!isSame(name, home, last.written)) return home;
    const ofNodes = findAgreed(name, live);
    const ofFolders = findAgreed(name, folders);
    if (ofNodes !== null && !isSame(name, ofNodes, last.running)) {
      return isSame(name, ofNodes, home) ? home : ofNodes;
    }
    return home[name] === undefined && ofFolders !== null && !isSame(name, ofFolders, home)
      ? ofFolders
      : home;
  };

  const settings = pick(sourceOf);
  return {
    settings,
    record: { written: settings, running: pick((name) => findAgreed(name, live) ?? last.running) },
    adopted: SETTING_NAMES.filter((name) => !isSame(name, settings, home)),
    dropped: SETTING_NAMES.filter(
      (name) => last.written[name] !== undefined && settings[name] === undefined,
    ),
  };
}

/** Reports what access.json has taken over, and where running nodes differ from it. */
export function describeResolution(
  { adopted, settings }: ResolvedSettings,
  running: SettingsSources['running'],
  clusterFlags: TypedFlags,
): readonly string[] {
  const differences = SETTING_NAMES.flatMap((name) => {
    const others = [...running].filter(([, own]) => !isSame(name, own, settings));
    return [...Map.groupBy(others, ([, own]) => describeSetting(own, name))].map(
      ([value, nodes]) => {
        const run = `${list(nodes.map(([id]) => id).sort())} ${nodes.length === 1 ? 'runs' : 'run'}`;
        return `access.json has ${describeSetting(settings, name)}, but ${run} with ${value}.`;
      },
    );
  });

  const taken = list(adopted.map((name) => describeSetting(settings, name)));
  const doctor = formatLine('argv', 'doctor', [], clusterFlags);
  const next =
    differences.length === 0 ? [] : [`To see what to change on those machines, run: ${doctor}`];
  return [
    ...(adopted.length === 0 ? [] : [`access.json now has ${taken}, as all nodes do.`]),
    ...differences,
    ...next,
  ];
}

const isSame = (name: SettingName, one: ClusterSettings, other: ClusterSettings): boolean =>
  describeSetting(one, name) === describeSetting(other, name);

/**
 * Nodes on one machine get their etcd ports from the lowest one on, so that is the one to record.
 */
function findAgreed(name: SettingName, all: readonly ClusterSettings[]): ClusterSettings | null {
  const [first] = all.toSorted((a, b) => (a.etcdApi?.port ?? 0) - (b.etcdApi?.port ?? 0));
  return first !== undefined && all.every((each) => isSame(name, each, first)) ? first : null;
}

function pick(sourceOf: (name: SettingName) => ClusterSettings): ClusterSettings {
  const entries = SETTING_NAMES.map((name) => [name, sourceOf(name)[name]] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
