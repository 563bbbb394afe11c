/**
 * A real API server and controller manager in the network namespace of the desk, with a loop in the
 * place of the kubelet.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Containers, sh, untilSuccess } from './containers.ts';
import { DESK } from './network.ts';
import { containerOfPod, mountSecret, type PodSpec, probe } from './pods.ts';

const SYNC_MS = 500;

interface Pod {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: PodSpec;
  readonly status: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export class ControlPlane {
  /** The pods that find no machine. */
  readonly pending = new Set<string>();
  /** The name of a pod for each start of its container. */
  readonly starts: string[] = [];
  readonly #site: Containers;
  readonly #servers: ChildProcess[] = [];
  readonly #running = new Map<string, { readonly uid: string; readonly secret: string }>();
  #kubelet: Promise<void> | null = null;
  #isClosed = false;

  constructor(site: Containers) {
    this.#site = site;
  }

  async open(): Promise<void> {
    const { network, root } = this.#site;
    const token = randomUUID();
    const config = {
      clusters: [
        {
          name: 'test',
          cluster: {
            server: 'https://127.0.0.1:6443',
            'certificate-authority': 'certs/apiserver.crt',
          },
        },
      ],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'shop' } }],
      'current-context': 'test',
    };

    writeFileSync(join(root, 'kubeconfig'), JSON.stringify(config));
    writeFileSync(join(root, 'tokens.csv'), `${token},test,test,system:masters\n`);
    await sh('openssl genrsa -out accounts.key 2048', root);
    this.#serve('etcd --data-dir etcd');
    this.#serve(`kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --token-auth-file tokens.csv
      --bind-address 127.0.0.1 --advertise-address ${network.address(DESK)} --service-cluster-ip-range 10.78.0.0/24
      --service-account-issuer test --service-account-key-file accounts.key --service-account-signing-key-file accounts.key`);

    await untilSuccess(() => this.kubectl('create namespace shop'), 1_000);
    this.#serve(`kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0
      --controllers statefulset,disruption,serviceaccount`);
    this.#serve('kubectl --kubeconfig kubeconfig proxy --unix-socket api.socket');
    await this.kubectl('label namespace shop pod-security.kubernetes.io/enforce=restricted');
    await untilSuccess(() => this.#call('serviceaccounts/default'));
    this.#kubelet = this.#runKubelet();
  }

  kubectl(line: string): Promise<string> {
    return this.runScript(`kubectl ${line}`);
  }

  /** Skips each `kubectl -n NAME exec`, which needs a real kubelet. */
  runScript(script: string): Promise<string> {
    const { network, root } = this.#site;
    const kubectl = `${network.enter(DESK).join(' ')} kubectl --kubeconfig kubeconfig --cache-dir cache`;
    return sh(`kubectl() { [ "$3" = exec ] || ${kubectl} "$@"; }\n${script}`, root);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#kubelet]);
    await Promise.all(
      this.#servers.map((server) => server.kill('SIGKILL') && once(server, 'exit')),
    );
  }

  #serve(line: string): void {
    const { network, root } = this.#site;
    const [program = '', ...args] = [...network.enter(DESK), ...line.split(/\s+/)];
    this.#servers.push(
      spawn(program, args, { cwd: root, env: { PATH: process.env['PATH'] }, stdio: 'ignore' }),
    );
  }

  async #call<T>(path: string, patch?: object): Promise<T> {
    const sent = request({
      socketPath: join(this.#site.root, 'api.socket'),
      path: `/api/v1/namespaces/shop/${path}`,
      agent: false,
      ...(patch && {
        method: 'PATCH',
        headers: { 'content-type': 'application/merge-patch+json' },
      }),
    });

    const [response] = await once(sent.end(JSON.stringify(patch)), 'response');
    const body = await json(response);
    if (response.statusCode !== 200) throw new Error(JSON.stringify(body));

    return body as T;
  }

  async #runKubelet(): Promise<void> {
    for (; !this.#isClosed; await sleep(SYNC_MS)) {
      const { items } = await this.#call<{ items: readonly Pod[] }>('pods');
      for (const [name, { uid }] of this.#running) {
        if (items.some(({ metadata }) => metadata.uid === uid)) continue;
        await this.#site.stop(name, 'SIGTERM');
        this.#running.delete(name);
      }
      for (const pod of items) if (!this.pending.has(pod.metadata.name)) await this.#syncPod(pod);
    }
  }

  async #syncPod({ metadata: { name, uid }, spec, status: before }: Pod): Promise<void> {
    const { data } = await this.#call<{ data: Record<string, string> }>('secrets/kv');
    const known = this.#running.get(name);
    const secret = JSON.stringify(data);
    if (known?.secret !== secret) mountSecret(this.#site, name, spec, data);
    this.#running.set(name, { uid, secret });
    if (known === undefined) {
      this.starts.push(name);
      await this.#site.start(containerOfPod(this.#site, name, spec));
    }

    const status = await probe(this.#site, name, spec).then(
      () => 'True',
      () => 'False',
    );
    if (before.conditions?.find(({ type }) => type === 'Ready')?.status === status) return;

    const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date().toISOString() }];
    // The pod may just have been deleted. Otherwise the next round tries again.
    await this.#call(`pods/${name}/status`, {
      metadata: { uid },
      status: { phase: 'Running', conditions },
    }).catch(() => {});
  }
}
