/**
 * Delays the packets of some ports on loopback, so that TCP itself sees the round trip and needs
 * its slow start. An injected delay of messages has no such limit. It routes them through a TUN
 * device, since many kernels lack netem. Call it in a network namespace.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const DEVICE = 'long';
const TABLE = 10;
/** A burst must fit into the queue of the device, or TCP would take the loss for congestion. */
const QUEUE_PACKETS = 30_000;

const ip = (line: string): string => execFileSync('ip', line.split(' '), { encoding: 'utf8' });

function createDevice(): void {
  ip(`tuntap add mode tun name ${DEVICE}`);
  ip(`link set ${DEVICE} up mtu 1500 txqueuelen ${QUEUE_PACKETS}`);
  for (const setting of ['route_localnet', 'accept_local']) {
    writeFileSync(`/proc/sys/net/ipv4/conf/${DEVICE}/${setting}`, '1');
  }
  ip(`route add 127.0.0.0/8 dev ${DEVICE} src 127.0.0.1 table ${TABLE}`);
}

/** Resolves with the function that ends the delay, which may be called twice. */
export async function lengthen(
  roundTripMs: number,
  ports: readonly number[],
): Promise<() => Promise<void>> {
  createDevice();
  const program = `EXEC:${process.execPath} ${join(import.meta.dirname, 'delay-line.ts')} ${roundTripMs / 2},nofork`;
  const line = spawn('socat', [`TUN,tun-name=${DEVICE},iff-no-pi,nonblock`, program], {
    stdio: ['ignore', 'ignore', 'inherit', 'pipe'],
  });
  await new Promise((resolve, reject) => {
    line.stdio[3]?.once('data', resolve);
    line
      .once('error', reject)
      .once('exit', () => reject(new Error('socat could not open the TUN device')));
  });

  // The rule for local addresses comes first, unless it is moved.
  ip('rule add pref 100 lookup local');
  ip('rule del pref 0');
  const rules = ports.flatMap((port) =>
    ['sport', 'dport'].map((end) => `pref 10 iif lo ipproto tcp ${end} ${port} lookup ${TABLE}`),
  );
  for (const rule of rules) ip(`rule add ${rule}`);

  return async () => {
    if (line.killed) return;

    for (const rule of rules) ip(`rule del ${rule}`);
    ip('rule add pref 0 lookup local');
    ip('rule del pref 100');
    line.kill();
    await once(line, 'close');
    ip(`link del ${DEVICE}`);
  };
}
