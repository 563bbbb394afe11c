/** Runs a comparison with etcd in a network namespace of its own, whose link can be narrowed. */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import type { Cleanup } from '../cleanup.ts';
import { etcdMissing } from './etcd-cluster.ts';

const tc = (line: string): void => void execFileSync('tc', line.split(' '));

/**
 * Limits all traffic except that of the client ports. Returns the function that lifts the limit.
 */
export function narrow(mbits: number, clientUrls: readonly string[]): () => void {
  tc('qdisc add dev lo root handle 1: htb default 2');
  for (const id of ['1:1', '1:2']) {
    tc(
      `class add dev lo parent 1: classid ${id} htb rate 100gbit burst 1m cburst 1m quantum 65536`,
    );
  }

  tc(`qdisc add dev lo parent 1:2 tbf rate ${mbits}mbit burst ${2 + mbits}k latency 100ms`);
  for (const url of clientUrls) {
    for (const end of ['sport', 'dport']) {
      tc(`filter add dev lo parent 1: u32 match ip ${end} ${new URL(url).port} 0xffff flowid 1:1`);
    }
  }

  return () => tc('qdisc del dev lo root');
}

/** Starts the benchmark `file` again in a new namespace, where this calls `compare`. */
export async function runInNamespace(
  file: string,
  cleanup: Cleanup,
  compare: () => Promise<void>,
): Promise<void> {
  const missing = etcdMissing();
  if (missing !== null) {
    console.error(missing);
    process.exit(2);
  }

  // A new namespace has no interface that is up.
  if (Object.keys(networkInterfaces()).length > 0) {
    const execArgv = ['--net', '--map-root-user', process.execPath];
    const child = fork(file, process.argv.slice(2), {
      execPath: 'unshare',
      execArgv,
      detached: true,
    });
    const closed = once(child, 'close');
    child.on('message', (result) => process.send?.(result));
    cleanup.add(() => child.kill() && closed);
    process.exitCode = (await closed)[0] ?? 1;
  } else {
    execFileSync('ip', ['link', 'set', 'lo', 'up', 'mtu', '1500']);
    await compare().finally(() => cleanup.run());
  }
}
