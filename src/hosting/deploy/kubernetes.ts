/**
 * The objects for Kubernetes. kubernetes.yaml is written once, and belongs to the operator.
 * kustomization.yaml adds what depends on the members: the number of pods, the disruption budget,
 * and a Secret that `kubectl apply -k` builds from the operator's folder.
 *
 * A change of the pod template restarts every pod. So the template lists the files of all pods that
 * a cluster can have, and marks them as optional. The kubelet mounts those that the Secret has.
 */
import { ClusterError } from '../../base/cluster-error.ts';
import { LIMITS } from '../../base/limits.ts';
import { majority } from '../../base/majority.ts';
import {
  CONFIG_DIR,
  type DeploymentFile,
  type DeploymentPlan,
  IMAGE_UID,
  REWRITTEN,
  STATE_DIR,
  yaml,
} from '../../cluster/platform/layout.ts';
import { diskBytesFor, memoryBytesFor } from '../../cluster/platform/node-sizes.ts';
import type { DeploymentOn } from '../../cluster/platform/platform.ts';
import { podOf } from '../../cluster/platform/pod-names.ts';
import { LIMITED_TOKEN_FILE } from '../../store/node/config/access-tokens.ts';
import type { NodeConfig } from '../../store/node/config/config.ts';
import { MEMBERS_FILE_NAME } from '../../store/node/config/members-file.ts';
import { formatHostAndPort, type MachineAddress, machineOf } from '../system/machine-address.ts';

type Members = NodeConfig['members'];

const PORT = 7000;
const MIB = 2 ** 20;
const GIB = 2 ** 30;
/**
 * A pod's name is a node's name, which has at most 32 characters. This leaves room for the pod's
 * number.
 */
const SET_NAME = /^[a-z](?:[a-z0-9-]{0,26}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const SHARED_FILES = ['ca.crt', 'client.token', 'admin.token', 'peer.token'] as const;
const OWN_FILES = ['node.json', MEMBERS_FILE_NAME, 'node.crt', 'node.key'] as const;

export interface StatefulSetName {
  readonly name: string;
  readonly namespace: string;
}

/** The addresses that Kubernetes gives to `count` pods, from the number `first` on. */
export function podAddresses(
  { name, namespace }: StatefulSetName,
  count: number,
  first = 0,
): readonly MachineAddress[] {
  if (!SET_NAME.test(name)) {
    throw new ClusterError(
      `"${name}" cannot name a StatefulSet. Give --name with up to 28 lower-case letters, digits and hyphens.`,
    );
  }
  if (!NAMESPACE.test(namespace)) {
    throw new ClusterError(`"${namespace}" cannot name a namespace of Kubernetes.`);
  }

  return Array.from({ length: count }, (_, at) => {
    const id = `${name}-${first + at}`;
    return { id, host: `${id}.${name}-peers.${namespace}.svc`, port: PORT };
  });
}

/** The names by which clients reach the Service. */
export function serviceNames({ name, namespace }: StatefulSetName): readonly string[] {
  return ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`].map(
    (suffix) => name + suffix,
  );
}

export interface KubernetesOptions {
  readonly hasLimitedTokens?: boolean;
  readonly hasManualRollout?: boolean;
}

export function kubernetesFiles(
  { configs, image }: DeploymentPlan,
  deployment: DeploymentOn<'kubernetes'>,
  { hasLimitedTokens = false, hasManualRollout = false }: KubernetesOptions,
): readonly DeploymentFile[] {
  const [config] = configs;
  if (config === undefined) return [];

  const set = { name: config.clusterName, namespace: deployment.namespace };
  return [
    {
      path: 'kubernetes.yaml',
      text: objects(set, config, image, hasManualRollout),
      isEditable: true,
    },
    {
      path: 'kustomization.yaml',
      text: kustomization(set, config, deployment, hasLimitedTokens),
      isEditable: false,
    },
  ];
}

const formatPod = (machine: MachineAddress): string =>
  `${podOf(machine.id)}=${formatHostAndPort(machine)}`;

/**
 * The pods from that of the first member to that of the last. `vacant` has the addresses of those
 * without a member.
 */
function spanOf(
  set: StatefulSetName,
  members: Members,
): { first: number; pods: readonly MachineAddress[]; vacant: readonly string[] } {
  const ordinals = members
    .flatMap(({ id }) => /-(\d{1,4})$/.exec(podOf(id))?.[1] ?? [])
    .map(Number);
  const first = ordinals.length === 0 ? 0 : Math.min(...ordinals);
  const pods = podAddresses(
    set,
    Math.max(members.length, ...ordinals.map((ordinal) => ordinal - first + 1)),
    first,
  );
  const present = members.map(machineOf).map(formatPod);
  return { first, pods, vacant: pods.map(formatPod).filter((pod) => !present.includes(pod)) };
}

/**
 * Throws a ClusterError unless the StatefulSet can follow a member change. Gaps that a recovery has
 * left may stay.
 */
export function assertPodsFit(
  name: string,
  { fixedTemplate, namespace }: DeploymentOn<'kubernetes'>,
  before: Members,
  after: Members,
): void {
  const { first, pods, vacant } = spanOf({ name, namespace }, after);
  const areAllPods = pods.length - vacant.length === after.length;
  const allowed = areAllPods ? spanOf({ name, namespace }, before).vacant : [];
  const missing = vacant.find((pod) => !allowed.includes(pod));
  if (missing !== undefined) {
    throw new ClusterError(
      `Nothing was changed: the members must be pods with consecutive numbers, and ${missing} would be missing. ` +
        'Add the pod after the last one, or remove the last one.',
    );
  }
  if (fixedTemplate === true && first > 0 && first + pods.length > LIMITS.maxNodes) {
    throw new ClusterError(
      `Nothing was changed: the last possible pod is ${name}-${LIMITS.maxNodes - 1}. Add ${name}-${first - 1} instead.`,
    );
  }
}

function kustomization(
  set: StatefulSetName,
  { members }: NodeConfig,
  { fixedTemplate = false, learners = [] }: DeploymentOn<'kubernetes'>,
  hasLimitedTokens: boolean,
): string {
  const { name, namespace } = set;
  const ids = members.map(({ id }) => id);
  const { first, pods } = spanOf(set, members);
  const sharedFiles = (withLimited: boolean): readonly string[] =>
    withLimited ? [...SHARED_FILES, LIMITED_TOKEN_FILE] : SHARED_FILES;
  const sources = [
    ...sharedFiles(hasLimitedTokens),
    ...ids.flatMap((id) => OWN_FILES.map((file) => `${podOf(id)}.${file}=${id}/${file}`)),
  ];

  const mounted = fixedTemplate
    ? podAddresses(set, Math.max(LIMITS.maxNodes, first + pods.length)).map(({ id }) => id)
    : ids.map(podOf);

  const items = mounted.flatMap((pod) => [
    ...sharedFiles(hasLimitedTokens || fixedTemplate).map(
      (file) => `{ key: ${file}, path: ${pod}/${file} }`,
    ),
    ...OWN_FILES.map((file) => `{ key: ${pod}.${file}, path: ${pod}/${file} }`),
  ]);

  return `${REWRITTEN}
# Make your own changes in kubernetes.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ${yaml(namespace)}
resources: [kubernetes.yaml]
generatorOptions:
  # The nodes load new tokens and certificates without a restart.
  disableNameSuffixHash: true
secretGenerator:
  - name: ${yaml(name)}
    files:
${sources.map((source) => `      - ${source}`).join('\n')}
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: ${yaml(name)}
      spec:
        replicas: ${pods.length}
        ordinals:
          start: ${first}
        template:
          spec:
            volumes:
              - name: config
                secret:${fixedTemplate ? '\n                  optional: true' : ''}
                  items:
${items.map((item) => `                    - ${item}`).join('\n')}
${fixedTemplate ? budgetPatch(name, ids.filter((id) => !learners.includes(id)).length) : ''}`;
}

function budgetPatch(name: string, voters: number): string {
  return `  - target: { kind: PodDisruptionBudget, name: ${yaml(name)} }
    patch: |
      - { op: add, path: /spec/maxUnavailable, value: ${voters - majority(voters)} }
`;
}

const ROLLOUT_WARNING = `# A change of the pods starts a rollout, which deletes a pod even while another one is not ready. To restart them safely, first
# follow the section Upgrade of: raftkv-tui help operate/containers.md`;
const MANUAL_ROLLOUT_NOTE = `# A change reaches a pod only when you delete it. To do that safely, follow the section
# "Restart one node at a time" of: raftkv-tui help operate/containers.md`;

function objects(
  set: StatefulSetName,
  { etcdApi, members, quotaBytes = 0 }: NodeConfig,
  image: string,
  hasManualRollout: boolean,
): string {
  const name = yaml(set.name);
  const labels = `{ app.kubernetes.io/name: raftkv-tui, app.kubernetes.io/instance: ${name} }`;
  const ports = Object.entries({ raftkv: PORT, ...(etcdApi && { etcd: etcdApi.port }) });
  const portList = (field: string): string =>
    `[${ports.map(([id, port]) => `{ name: ${id}, ${field}: ${port} }`).join(', ')}]`;
  const probe = (path: string): string => `httpGet: { scheme: HTTPS, port: raftkv, path: ${path} }`;

  const memory = `${Math.ceil(memoryBytesFor(quotaBytes) / MIB)}Mi`;
  const storage = `${Math.max(10, Math.ceil(diskBytesFor(quotaBytes) / GIB))}Gi`;
  return `# Edit this file as you need, and apply it with kubectl apply -k. kustomization.yaml adds the members and the Secret.
${hasManualRollout ? MANUAL_ROLLOUT_NOTE : ROLLOUT_WARNING}
apiVersion: v1
kind: Service
metadata:
  name: ${set.name}-peers
spec:
  clusterIP: None
  # No node is ready before the nodes have found each other.
  publishNotReadyAddresses: true
  selector: ${labels}
  ports: ${portList('port')}
---
apiVersion: v1
kind: Service
metadata:
  name: ${name}
spec:
  selector: ${labels}
  ports: ${portList('port')}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ${name}
spec:
  # kustomization.yaml keeps this number in step with the members.
  maxUnavailable: ${members.length - majority(members.length)}
  # A pod that is not ready must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: ${labels}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ${name}
spec:
  serviceName: ${set.name}-peers
  # The first node cannot become ready without the others.
  podManagementPolicy: Parallel
  minReadySeconds: 10${hasManualRollout ? '\n  updateStrategy:\n    type: OnDelete' : ''}
  selector:
    matchLabels: ${labels}
  template:
    metadata:
      labels: ${labels}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: ${IMAGE_UID}
        runAsGroup: ${IMAGE_UID}
        fsGroup: ${IMAGE_UID}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: ${labels}
      containers:
        - name: raftkv
          image: ${yaml(image)}
          args: ${yaml(['node', '--config', `${CONFIG_DIR}/$(POD_NAME)/node.json`])}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports: ${portList('containerPort')}
          # A large store takes minutes to load.
          startupProbe:
            ${probe('/livez')}
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            ${probe('/livez')}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            ${probe('/readyz')}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: 250m, memory: ${memory} }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: ${CONFIG_DIR}, readOnly: true }
            - { name: data, mountPath: ${STATE_DIR} }
      volumes:
        - name: config
          secret:
            secretName: ${name}
            # This is mode 0440.
            defaultMode: ${0o440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: ${storage} }
`;
}
