/**
 * The objects for Kubernetes. kubernetes.yaml is written once, and belongs to the operator. kustomization.yaml adds what depends on
 * the members: the number of pods, and a Secret that `kubectl apply -k` builds from the files of the operator's folder.
 */
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { LIMITED_TOKEN_FILE } from '../../../store/node/config/access-tokens.ts';
import type { NodeConfig } from '../../../store/node/config/config.ts';
import { MEMBERS_FILE_NAME } from '../../../store/node/config/members-file.ts';
import { formatHostAndPort, type MachineAddress, machineOf } from '../files/machine-address.ts';
import { CONFIG_DIR, type DeploymentFile, type DeploymentPlan, IMAGE_UID, REWRITTEN, STATE_DIR, yaml } from './layout.ts';

const PORT = 7000;
const MIB = 2 ** 20;
const GIB = 2 ** 30;
/** A pod's name is a node's name, which has at most 32 characters. This leaves room for the pod's number. */
const SET_NAME = /^[a-z](?:[a-z0-9-]{0,26}[a-z0-9])?$/;
const NAMESPACE = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const SHARED_FILES = ['ca.crt', 'client.token', 'admin.token', 'peer.token'] as const;
const OWN_FILES = ['node.json', MEMBERS_FILE_NAME, 'node.crt', 'node.key'] as const;

export interface StatefulSetName {
  readonly name: string;
  readonly namespace: string;
}

/** The addresses that Kubernetes gives to `count` pods, from the number `first` on. */
export function podAddresses({ name, namespace }: StatefulSetName, count: number, first = 0): readonly MachineAddress[] {
  if (!SET_NAME.test(name))
    throw new ClusterError(
      `"${name}" cannot name a StatefulSet. Give --name with up to 28 lower-case letters, digits and hyphens.`,
    );
  if (!NAMESPACE.test(namespace)) throw new ClusterError(`"${namespace}" cannot name a namespace of Kubernetes.`);
  return Array.from({ length: count }, (_, at) => {
    const id = `${name}-${first + at}`;
    return { id, host: `${id}.${name}-peers.${namespace}.svc`, port: PORT };
  });
}

/** The names by which clients reach the Service. */
export function serviceNames({ name, namespace }: StatefulSetName): readonly string[] {
  return ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`].map((suffix) => name + suffix);
}

export function kubernetesFiles(
  { configs, image }: DeploymentPlan,
  namespace: string,
  hasLimitedTokens: boolean,
): readonly DeploymentFile[] {
  const [config] = configs;
  if (config === undefined) return [];
  const set = { name: config.clusterName, namespace };
  const sharedFiles = hasLimitedTokens ? [...SHARED_FILES, LIMITED_TOKEN_FILE] : SHARED_FILES;
  return [
    { path: 'kubernetes.yaml', text: objects(set, config, image), isEditable: true },
    { path: 'kustomization.yaml', text: kustomization(set, config, sharedFiles), isEditable: false },
  ];
}

/** Returns the number of the first pod. Throws unless the members are exactly the pods of one StatefulSet. */
function firstOrdinal(set: StatefulSetName, members: NodeConfig['members']): number {
  const ordinals = members.flatMap(({ id }) => /-(\d+)$/.exec(id)?.[1] ?? []).map(Number);
  const first = ordinals.length === 0 ? 0 : Math.min(...ordinals);
  const format = (machine: MachineAddress): string => `${machine.id}=${formatHostAndPort(machine)}`;
  const present = members.map(machineOf).map(format);
  const pods = podAddresses(set, members.length, first).map(format);
  const missing = pods.find((pod) => !present.includes(pod));
  if (missing === undefined) return first;
  throw new ClusterError(
    `Nothing was changed: the members must be pods with consecutive numbers, and ${missing} would be missing. ` +
      'Add the pod after the last one, or remove the first one.',
  );
}

function kustomization(set: StatefulSetName, { members }: NodeConfig, sharedFiles: readonly string[]): string {
  const { name, namespace } = set;
  const ids = members.map(({ id }) => id);
  const sources = [...sharedFiles, ...ids.flatMap((id) => OWN_FILES.map((file) => `${id}.${file}=${id}/${file}`))];
  const items = ids.flatMap((id) => [
    ...sharedFiles.map((file) => `{ key: ${file}, path: ${id}/${file} }`),
    ...OWN_FILES.map((file) => `{ key: ${id}.${file}, path: ${id}/${file} }`),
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
        replicas: ${ids.length}
        ordinals:
          start: ${firstOrdinal(set, members)}
        template:
          spec:
            volumes:
              - name: config
                secret:
                  items:
${items.map((item) => `                    - ${item}`).join('\n')}
`;
}

function objects(set: StatefulSetName, { etcdApi, members, quotaBytes = 0 }: NodeConfig, image: string): string {
  const name = yaml(set.name);
  const labels = `{ app.kubernetes.io/name: raftkv-tui, app.kubernetes.io/instance: ${name} }`;
  const ports = Object.entries({ raftkv: PORT, ...(etcdApi && { etcd: etcdApi.port }) });
  const portList = (field: string): string => `[${ports.map(([id, port]) => `{ name: ${id}, ${field}: ${port} }`).join(', ')}]`;
  const probe = (path: string): string => `httpGet: { scheme: HTTPS, port: raftkv, path: ${path} }`;
  // docs/reference/operations.md explains these sizes.
  const memory = `${256 + Math.ceil((3 * quotaBytes) / MIB)}Mi`;
  const storage = `${Math.max(10, 1 + Math.ceil((2 * quotaBytes) / GIB))}Gi`;
  return `# Edit this file as you need, and apply it with kubectl apply -k. kustomization.yaml adds the members and the Secret.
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
  maxUnavailable: ${Math.min(1, members.length - majority(members.length))}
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
  minReadySeconds: 10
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
