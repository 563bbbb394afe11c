/**
 * Does the kubelet's work for the StatefulSet kv in the namespace shop: it mounts the Secret and
 * the volumes, and probes the pods.
 */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { type Container, type Containers, ENTRYPOINT, sh } from './containers.ts';
import { DESK } from './network.ts';

interface SecretVolume {
  readonly defaultMode: number;
  readonly optional?: boolean;
  readonly items: readonly { readonly key: string; readonly path: string }[];
}

export interface PodSpec {
  readonly securityContext: {
    readonly runAsUser: number;
    readonly runAsGroup: number;
    readonly fsGroup: number;
  };
  readonly volumes: readonly { readonly secret?: SecretVolume }[];
  readonly containers: readonly [
    {
      readonly args: readonly string[];
      readonly ports: readonly [{ readonly containerPort: number }];
      readonly readinessProbe: { readonly httpGet: { readonly path: string } };
      readonly volumeMounts: readonly {
        readonly name: string;
        readonly mountPath: string;
        readonly readOnly?: boolean;
      }[];
    },
  ];
}

export const POD_NAMES = ['kv-0', 'kv-1', 'kv-2', 'kv-3', 'kv-4'];
const NAMES = {
  'kv.shop.svc': 'kv-1',
  ...Object.fromEntries(POD_NAMES.map((pod) => [`${pod}.kv-peers.shop.svc`, pod])),
};

const secretDirOf = (site: Containers, pod: string): string =>
  site.volume(`secret-${pod}`, 0, 0, 0o755);

/** Writes a Secret into a new folder, and then points the link `..data` to it. */
export function mountSecret(
  site: Containers,
  pod: string,
  spec: PodSpec,
  data: Readonly<Record<string, string>>,
  mode?: number,
): void {
  const dir = secretDirOf(site, pod);
  const version = fs.mkdtempSync(join(dir, '..version-'));
  fs.chmodSync(version, 0o755);
  const secret = spec.volumes.find((volume) => volume.secret !== undefined)?.secret;
  for (const { key, path } of secret?.items ?? []) {
    const file = join(version, path);
    const content = data[key];
    if (content === undefined && secret?.optional === true) continue;
    if (content === undefined) {
      throw new Error(`${pod} cannot mount its Secret, which lacks ${key}.`);
    }
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, Buffer.from(content, 'base64'), { mode: mode ?? secret?.defaultMode });
    fs.chownSync(file, 0, spec.securityContext.fsGroup);
  }

  fs.symlinkSync(version.slice(dir.length + 1), join(dir, '..next'));
  fs.renameSync(join(dir, '..next'), join(dir, '..data'));
  for (const name of fs.readdirSync(version)) {
    if (!fs.existsSync(join(dir, name))) fs.symlinkSync(`..data/${name}`, join(dir, name));
  }
}

/** The pod's volume is called `data-POD`, and outlives the pod. */
export function containerOfPod(site: Containers, pod: string, spec: PodSpec): Container {
  const { runAsUser, runAsGroup, fsGroup } = spec.securityContext;
  const [{ args, volumeMounts }] = spec.containers;
  return {
    machine: pod,
    names: NAMES,
    user: `${runAsUser}:${runAsGroup}`,
    groups: [String(fsGroup)],
    mounts: volumeMounts.map(({ name, mountPath, readOnly }) => {
      const source =
        name === 'config'
          ? secretDirOf(site, pod)
          : site.volume(`${name}-${pod}`, 0, fsGroup, 0o2775);
      return `${source}:${mountPath}:${readOnly ? 'ro' : 'rw'}`;
    }),
    command: [...ENTRYPOINT, ...args.map((word) => word.replace('$(POD_NAME)', pod))],
  };
}

/** Rejects unless the pod is ready. */
export function probe({ network }: Containers, pod: string, spec: PodSpec): Promise<string> {
  const [{ ports, readinessProbe }] = spec.containers;
  const url = `https://${network.address(pod)}:${ports[0].containerPort}${readinessProbe.httpGet.path}`;
  return sh(`${network.enter(DESK).join(' ')} curl -fsk -m 2 --noproxy '*' ${url}`);
}
