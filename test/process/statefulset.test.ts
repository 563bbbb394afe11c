/**
 * Member changes and restarts under the real controllers of Kubernetes. CI does not run this;
 * CONTRIBUTING.md has the command.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseExamples } from '../docs/examples.ts';
import { readPage } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { Containers, rk, untilSuccess } from './containers.ts';
import { ControlPlane } from './control-plane.ts';
import { containerOfPod, POD_NAMES } from './pods.ts';
import { PACKAGE_DIR } from './sandbox.ts';

const FORWARDED = '--url wss://localhost:7000 --ca kv/ca.crt --token-file kv/admin.token';

/**
 * Writes until the file `stop` appears, and then reads every key again. A failed write ends it with
 * an error.
 */
const WRITER = `
  import { existsSync, readFileSync } from 'node:fs';
  import { setTimeout as sleep } from 'node:timers/promises';
  import { RaftKvClient } from '${PACKAGE_DIR}/dist/client.js';
  const [token, ca] = ['client.token', 'ca.crt'].map((name) => readFileSync('kv-0/' + name, 'utf8').trim());
  const client = new RaftKvClient({ endpoints: ['wss://kv.shop.svc:7000'], token, tls: { ca } });
  let [written, found] = [0, 0];
  for (; !existsSync('/var/lib/raftkv/stop'); await sleep(20)) await client.put('key' + written, String(written++), { deadlineMs: 15000 });
  for (let at = 0; at < written; at++) if ((await client.get('key' + at)).kv?.value === String(at)) found++;
  console.log(JSON.stringify({ written, found }));
  await client.close();
`;

needsBuild();

it.runIf(process.env['REAL_KUBERNETES'] === '1')(
  'goes from 3 pods to 5, 3 and 5 without a lost write or a restart',
  { timeout: 600_000 },
  async ({ onTestFinished }) => {
    const site = new Containers(POD_NAMES);
    const plane = new ControlPlane(site);
    onTestFinished(() => plane.close().then(() => site.close()));
    const desk = (line: string) => site.run({ ...site.desk, command: rk(line) });
    const get = async (object: string) => JSON.parse(await plane.kubectl(`get ${object} -o json`));
    const change = async (line: string): Promise<void> => {
      await desk(`member ${line} --out kv ${FORWARDED}`);
      await plane.kubectl('apply -k desk/kv');
    };
    const add = (pod: string) => change(`add ${pod}=${pod}.kv-peers.shop.svc:7000`);
    const untilSettled = (pods: number, voters: number, disruptionsAllowed: number) =>
      untilSuccess(async () => {
        expect((await get('pdb kv')).status).toMatchObject({
          expectedPods: pods,
          currentHealthy: voters,
          disruptionsAllowed,
        });
        expect(await desk(`member ls ${FORWARDED}`)).toContain(`\n${voters} voters`);
      }, 1_000);

    await plane.open();
    await desk('init --for kubernetes --namespace shop --out kv');
    await plane.kubectl('apply -k desk/kv');
    await site.forward({ 7000: 'kv-0' });
    await untilSettled(3, 3, 1);
    const command = ['node', '--input-type=module', '-e', WRITER];
    const writer = site.run({
      ...containerOfPod(site, 'kv-0', (await get('pod kv-0')).spec),
      command,
    });
    const stopWriter = (): Promise<string> => {
      writeFileSync(join(site.root, 'data-kv-0/stop'), '');
      return writer;
    };
    onTestFinished(async () => void (await stopWriter()));

    // While kv-2 is pending, a restart of either other pod would stop the writes.
    plane.pending.add('kv-2');
    await plane.kubectl('delete pod kv-2');
    await add('kv-3');
    await untilSuccess(
      async () => expect(await desk(`member ls ${FORWARDED}`)).toContain('\n4 voters'),
      1_000,
    );
    expect((await get('pod kv-2')).status.phase).toBe('Pending');
    plane.pending.clear();
    await add('kv-4');
    await untilSettled(5, 5, 2);

    await desk(`transfer kv-4 ${FORWARDED}`);
    for (const pod of ['kv-4', 'kv-3']) await change(`remove ${pod}`);
    await untilSettled(3, 3, 1);

    // Without its old folder, only the cluster knows that the id kv-4 was used.
    await site.run({ ...site.desk, command: ['rm', '-r', 'kv/kv-4'] });
    for (const pod of ['kv-3', 'kv-4']) await add(pod);
    await untilSettled(5, 5, 2);

    const { written, found } = JSON.parse(await stopWriter());
    console.log(`${found} of ${written} acknowledged writes were found.`);
    expect(written).toBeGreaterThan(0);
    expect(found).toBe(written);
    const members = ['kv-0', 'kv-1', 'kv-2', 'kv-3b', 'kv-4b'].map((id) => ({ id, keys: written }));
    await untilSuccess(async () =>
      expect(JSON.parse(await desk(`status --json ${FORWARDED}`)).nodes).toMatchObject(members),
    );
    expect(existsSync(join(site.root, 'data-kv-3/data/wal')), "the removed member's data").toBe(
      true,
    );
    expect((await get('controllerrevisions')).items).toHaveLength(1);
    expect(plane.starts.toSorted()).toEqual([...POD_NAMES, 'kv-2', 'kv-3', 'kv-4'].toSorted());
    expect((await get('pdb kv')).spec.unhealthyPodEvictionPolicy).toBe('AlwaysAllow');
  },
);

it.runIf(process.env['REAL_KUBERNETES'] === '1')(
  "gives a new image only to the pod that the manual's script restarts",
  { timeout: 600_000 },
  async ({ onTestFinished }) => {
    const site = new Containers(POD_NAMES);
    const plane = new ControlPlane(site);
    onTestFinished(() => plane.close().then(() => site.close()));
    const [script] = parseExamples(readPage('docs/operate/containers.md')).flatMap((example) =>
      'name' in example && example.name === 'restart-pod.sh' ? [example.text] : [],
    );
    await plane.open();
    await site.run({
      ...site.desk,
      command: rk('init --for kubernetes --manual-rollout --namespace shop --image old --out kv'),
    });
    await plane.kubectl('apply -k desk/kv');
    await plane.kubectl(
      "wait statefulset kv --for 'jsonpath={.status.availableReplicas}=3' --timeout 5m",
    );
    await plane.runScript(
      "sed -i 's/image: .*/image: new/' desk/kv/kubernetes.yaml && kubectl apply -k desk/kv",
    );
    await plane.kubectl(
      "wait statefulset kv --for 'jsonpath={.status.observedGeneration}=2' --timeout 5m",
    );

    expect(await plane.runScript(`set -- kv-0\n${script}`)).toContain('pod/kv-0 condition met');
    expect(await plane.kubectl("get pods -o 'jsonpath={.items[*].spec.containers[0].image}'")).toBe(
      'new old old',
    );
    expect(plane.starts.toSorted()).toEqual(['kv-0', 'kv-0', 'kv-1', 'kv-2']);
  },
);
