/**
 * Finds nodes whose settings, tokens or authorities differ from the operator's folder, or without
 * one from each other. Also finds settings that cannot work together.
 */
import { LIMITS } from '../../base/limits.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import {
  describeSetting,
  findSlowHeartbeat,
  SETTING_NAMES,
  type SettingName,
} from '../../cluster/settings.ts';
import type { CredentialFingerprint } from '../../protocol/calls/answers.ts';
import type { ClusterSettings } from '../../protocol/status/status.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import {
  describePlannedRestart,
  isLocal,
  onMachines,
  RELOAD_NOTE,
  replaceFiles,
} from './remedies.ts';
import { isReporting } from './reports.ts';

type Kind = CredentialFingerprint['kind'];

/** `explained`: nodes that have a finding already, since their difference breaks connections. */
export function findDrift(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
  explained: readonly string[],
): readonly Finding[] {
  const kinds = Object.keys(CREDENTIALS) as readonly Kind[];
  const settings = SETTING_NAMES.filter((name) => name !== 'leaseReads' || explained.length === 0);
  return [
    ...(audit === undefined
      ? []
      : kinds.flatMap((kind) => compareCredentials(cluster, audit, kind, explained))),
    ...settings.flatMap((name) => compareSetting(cluster, audit?.folder?.settings, name)),
    ...findConflictingSettings(cluster),
    ...findMissingHostNames(cluster, audit),
    ...findOutdatedFolder(cluster, audit),
  ];
}

const verb = (ids: readonly string[], word: string): string =>
  `${list(ids)} ${word}${ids.length === 1 ? 's' : ''}`;

function compareSetting(
  cluster: ClusterStatus,
  home: ClusterSettings | undefined,
  name: SettingName,
): readonly Finding[] {
  const nodes = cluster.nodes
    .filter(isReporting)
    .flatMap(({ id, status: { settings: own } }) =>
      own === undefined ? [] : [{ id, own, value: describeSetting(own, name) }],
    );

  const groups = [...Map.groupBy(nodes, ({ value }) => value)].sort(
    ([, a], [, b]) => b.length - a.length,
  );

  const right = home ?? groups[0]?.[1][0]?.own ?? {};
  const ids = nodes
    .filter(({ value }) => value !== describeSetting(right, name))
    .map(({ id }) => id);
  if (ids.length === 0) return [];

  const values = groups
    .map(
      ([value, group]) =>
        `${verb(
          group.map(({ id }) => id),
          'run',
        )} with ${value}`,
    )
    .join('; ');

  const file = `${cluster.operatorDir}/access.json`;
  const text = `Settings differ: ${values}${home === undefined ? '' : `; ${file} has ${describeSetting(home, name)}`}.`;
  const evidence = name === 'quotaBytes' ? ["The leader's quota applies."] : [];
  const finding = { kind: 'settings', severity: 'warn', nodes: ids, text, evidence } as const;
  // `start` writes each node.json of a local cluster from its cluster.json.
  if (isLocal(cluster)) {
    return [{ ...finding, remedy: [runCommand('stop'), runCommand('start', '--detach')] }];
  }

  // Nodes that disagree on leaseReads refuse each other.
  const restart =
    name === 'leaseReads' && ids.length > 1
      ? 'restart them all at once, which stops writes for a moment'
      : describePlannedRestart(cluster, ids);

  const remedy = [
    onMachines(
      cluster,
      ids,
      `${describeEdit(right, name)} the node.json of ${list(ids)}, then ${restart}`,
    ),
    ...(home === undefined
      ? []
      : [
          {
            ...byHand(`change the value under "settings" in ${file}`),
            when: 'if that file has the wrong value',
          },
        ]),
  ];

  return [{ ...finding, remedy }];
}

/** Any node may lead, so the slowest heartbeat counts. */
function findConflictingSettings(cluster: ClusterStatus): readonly Finding[] {
  const nodes = cluster.nodes
    .filter(isReporting)
    .flatMap(({ id, status: { settings } }) => (settings ? { id, settings } : []));

  const heartbeatMs = Math.max(
    ...nodes.map(({ settings }) => settings.heartbeatMs ?? LIMITS.heartbeatMs),
  );

  const affected = nodes.flatMap(({ id, settings }) => {
    const slow = findSlowHeartbeat({ ...settings, heartbeatMs }, cluster.nodes.length);
    return slow === null ? [] : [{ id, ...slow }];
  });

  const [first] = affected;
  if (first === undefined) return [];

  const { text, electionMs } = first;
  const ids = affected.map(({ id }) => id);
  const edit = `set "electionMs": ${electionMs}`;
  const remedy = isLocal(cluster)
    ? [
        byHand(`${edit} under "options" in ${cluster.dir}/cluster.json`),
        runCommand('stop'),
        runCommand('start', '--detach'),
      ]
    : [
        ...(cluster.operatorDir === undefined
          ? [onMachines(cluster, ids, `${edit} in the node.json of ${list(ids)}`)]
          : [
              byHand(`${edit} under "settings" in ${cluster.operatorDir}/access.json`),
              runCommand('sync'),
              onMachines(cluster, ids, `make the same change in the node.json of ${list(ids)}`),
            ]),
        onMachines(cluster, ids, describePlannedRestart(cluster, ids)),
      ];

  return [{ kind: 'slow-heartbeat', severity: 'warn', nodes: ids, text, evidence: [], remedy }];
}

function describeEdit(settings: ClusterSettings, name: SettingName): string {
  const value = settings[name];
  if (value === undefined) return `remove "${name}" from`;
  if (typeof value !== 'object') return `set "${name}": ${value} in`;
  return `set "${name}": { "port": PORT${value.noLogin === true ? ', "noLogin": true' : ''} }, with a free port, in`;
}

/**
 * A node loads a new certificate by itself, but reads the names in its node.json only when it
 * starts.
 */
function findMissingHostNames(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly Finding[] {
  const lacking = [...(audit?.hostNames ?? [])].flatMap(([id, names]) => {
    const isKnown = (name: string): boolean =>
      names.some((known) => known.toLowerCase() === name.toLowerCase());
    // A name with a variable has a value only on the node's machine.
    const missing =
      audit?.folder?.hostNames?.get(id)?.filter((name) => !isKnown(name) && !name.includes('$')) ??
      [];
    return missing.length === 0 ? [] : [{ id, missing: list(missing) }];
  });

  return [...Map.groupBy(lacking, ({ missing }) => missing)].map(([missing, group]) => {
    const ids = group.map(({ id }) => id).toSorted();
    return {
      kind: 'settings',
      severity: 'warn',
      nodes: ids,
      text: `${verb(ids, 'run')} without ${missing} in hostNames, unlike the node.json in ${cluster.operatorDir}.`,
      evidence: [
        'A node refuses host names that it does not know, and reads hostNames only when it starts.',
      ],
      remedy: [replaceFiles(cluster, ids, ['node.json'], 'restart')],
    };
  });
}

function findOutdatedFolder(
  { operatorDir }: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly Finding[] {
  if (audit?.folder === undefined || audit.folder.adopted.length === 0) return [];
  const { adopted, settings } = audit.folder;
  const text = `${operatorDir}/access.json is outdated: all nodes have ${list(adopted.map((name) => describeSetting(settings, name)))}.`;
  return [
    {
      kind: 'settings',
      severity: 'warn',
      nodes: [],
      text,
      evidence: [],
      remedy: [runCommand('sync')],
    },
  ];
}

const CREDENTIALS: Readonly<
  Record<Kind, { readonly noun: string; readonly action: string; readonly file: string }>
> = {
  client: { noun: 'client token', action: 'accept', file: 'client.token' },
  admin: { noun: 'admin token', action: 'accept', file: 'admin.token' },
  peer: { noun: 'peer token', action: 'accept', file: 'peer.token' },
  limited: { noun: 'limited token', action: 'accept', file: 'limited.token' },
  authority: { noun: 'authority', action: 'trust', file: 'ca.crt' },
  'etcd-authority': {
    noun: 'authority of etcd clients',
    action: 'trust',
    file: 'the caFile of etcdApi.tls',
  },
};

function compareCredentials(
  cluster: ClusterStatus,
  audit: ClusterAudit,
  kind: Kind,
  explained: readonly string[],
): readonly Finding[] {
  const ofKind = (all: readonly CredentialFingerprint[] = []): readonly CredentialFingerprint[] =>
    all.filter((each) => each.kind === kind);

  // A node or a folder may have no limited tokens. For the other kinds, an empty list means that
  // they are unknown.
  const mayBeEmpty = kind === 'limited';
  const nodes = cluster.nodes
    .map(({ id }) => ({ id, own: ofKind(audit.credentials.get(id)) }))
    .filter(
      ({ id, own }) =>
        (own.length > 0 || (mayBeEmpty && audit.credentials.has(id))) && !explained.includes(id),
    );

  const inFolder = ofKind(audit.folder?.credentials);
  const all = new Map(
    [...nodes.flatMap(({ own }) => own), ...inFolder].map((each) => [each.fingerprint, each]),
  );

  return [...all.values()].flatMap((credential) => {
    const isIn = (own: readonly CredentialFingerprint[]): boolean =>
      own.some((each) => each.fingerprint === credential.fingerprint);
    const having = nodes.filter(({ own }) => isIn(own)).map(({ id }) => id);
    const isInFolder =
      inFolder.length === 0 && !(mayBeEmpty && audit.folder) ? null : isIn(inFolder);

    // A node with another version of this token gets only the finding about that version.
    const hasOtherVersion = (own: readonly CredentialFingerprint[]): boolean =>
      isInFolder === true &&
      own.some((each) => each.name === credential.name && isOutdated(each, inFolder));

    const without = nodes.filter(({ own }) => !isIn(own) && !hasOtherVersion(own));
    if (without.length === 0 && isInFolder !== false) return [];

    const lacking = without.map(({ id }) => id);
    return [
      describeDifference(cluster, {
        credential,
        having,
        lacking,
        isInFolder,
        isOutdated: isOutdated(credential, inFolder),
      }),
    ];
  });
}

/**
 * Whether the folder has this limited token only with another line, as after a change of its rules.
 */
function isOutdated(
  { kind, name, fingerprint }: CredentialFingerprint,
  inFolder: readonly CredentialFingerprint[],
): boolean {
  return (
    kind === 'limited' &&
    inFolder.some((each) => each.name === name) &&
    inFolder.every((each) => each.fingerprint !== fingerprint)
  );
}

interface Difference {
  readonly credential: CredentialFingerprint;
  readonly having: readonly string[];
  readonly lacking: readonly string[];
  /** Null if no folder says what is right. */
  readonly isInFolder: boolean | null;
  readonly isOutdated: boolean;
}

function describeDifference(
  cluster: ClusterStatus,
  { credential, having, isInFolder, isOutdated, lacking }: Difference,
): Finding {
  const { action, file, noun } = CREDENTIALS[credential.kind];
  const what = `the ${noun} "${credential.name}" (${credential.fingerprint})`;
  const doNot = `${list(lacking)} ${lacking.length === 1 ? 'does' : 'do'} not`;
  const source = `${cluster.operatorDir}/${file}`;
  const reload = (ids: readonly string[], from: string): RemedyStep =>
    onMachines(cluster, ids, `replace ${file} of ${list(ids)} with ${from}; ${RELOAD_NOTE}`);
  const sync =
    credential.kind === 'authority'
      ? []
      : [{ ...runCommand('sync'), when: 'if you have not run it since you edited that file' }];

  // A platform delivers the nodes' folders, so `sync` must update those first.
  const followFolder = (ids: readonly string[]): readonly RemedyStep[] =>
    cluster.deployment === undefined || credential.kind === 'etcd-authority'
      ? [reload(ids, source), ...sync]
      : [...sync.map(() => runCommand('sync')), replaceFiles(cluster, ids, [file])];

  const finding = { kind: 'credentials', evidence: [] } as const;
  if (isInFolder === true) {
    const text = `${doNot} ${action} ${what}, which is in ${source}.`;
    return { ...finding, severity: 'warn', nodes: lacking, text, remedy: followFolder(lacking) };
  }
  if (isOutdated) {
    const text = `${verb(having, action)} ${what}, but its rules or secrets differ from those in ${source}.`;
    return { ...finding, severity: 'error', nodes: having, text, remedy: followFolder(having) };
  }
  if (isInFolder === false) {
    const keep = {
      ...byHand(`copy ${file} from the machine of ${having[0]} to ${source} instead`),
      when: 'if it is still needed',
    };
    return {
      ...finding,
      severity: 'error',
      nodes: having,
      text: `${verb(having, action)} ${what}, which is not in ${source}.`,
      evidence: lacking.length === 0 ? [] : [`${doNot} ${action} it.`],
      remedy: [...followFolder(having), keep],
    };
  }

  // The nodes of a local cluster share their files.
  const remedy = isLocal(cluster)
    ? [runCommand('restart', 'all')]
    : [
        reload(having, `that of ${lacking[0]}`),
        { ...reload(lacking, `that of ${having[0]} instead`), when: 'if it is still needed' },
      ];

  return {
    ...finding,
    severity: 'error',
    nodes: having,
    text: `${verb(having, action)} ${what}, but ${doNot}.`,
    remedy,
  };
}

/** Says which running nodes `doctor` could not check or compare with the others, and why. */
export function listUncompared(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly string[] {
  const failed = cluster.nodes.filter(({ id }) => audit?.errors.has(id)).map(({ id }) => id);
  const unchecked = cluster.nodes
    .map(({ id }) => id)
    .filter(
      (id) =>
        audit?.checks?.has(id) === false && (audit.credentials.has(id) || audit.errors.has(id)),
    );

  const uncompared = [...Map.groupBy(failed, (id) => audit?.errors.get(id))].map(([kind, ids]) => {
    const reason =
      kind === 'FORBIDDEN' || kind === 'UNAUTHENTICATED'
        ? 'that needs the admin token'
        : 'no answer came in time';
    return `Tokens and authorities of ${list(ids)} were not compared: ${reason}.`;
  });
  if (unchecked.length === 0) return uncompared;

  return [
    ...uncompared,
    `The next start of ${list(unchecked)} was not checked: that needs the admin token and an answer.`,
  ];
}
