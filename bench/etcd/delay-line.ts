/**
 * Returns each IP packet of a TUN device to it after a delay. long-link.ts starts it through socat,
 * which opens the device as the standard input and output, and waits for a word on descriptor 3.
 * Usage: delay-line.ts DELAY_MS
 */
import { readSync, writeSync } from 'node:fs';
import { systemErrorCodeOf } from '../../src/base/cluster-error.ts';

const READY_FD = 3;
const TICK_MS = 1;
const delayMs = Number(process.argv[2]);
const room = Buffer.alloc(2_048);

/** Null if no packet waits. */
function readPacket(): Buffer | null {
  try {
    return Buffer.from(room.subarray(0, readSync(0, room)));
  } catch (error) {
    if (systemErrorCodeOf(error) === 'EAGAIN') return null;
    throw error;
  }
}

/** One asynchronous read for each packet would limit the bandwidth. */
function delayWaitingPackets(): void {
  const packets: Buffer[] = [];
  for (let packet = readPacket(); packet !== null; packet = readPacket()) packets.push(packet);
  if (packets.length === 0) return;

  // Timers of the same duration fire in order.
  setTimeout(() => {
    for (const packet of packets) writeSync(1, packet);
  }, delayMs);
}

setInterval(delayWaitingPackets, TICK_MS);
writeSync(READY_FD, 'ready');
