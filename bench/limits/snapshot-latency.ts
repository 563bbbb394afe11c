/**
 * The latency of puts while all nodes write one snapshot after another, at half the rate that they
 * reach meanwhile.
 */
import { pause } from '../../src/base/wait.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { PacedLoad } from '../million/load.ts';
import { formatFigure } from '../samples.ts';

/** So few that the puts are not sent as large batches, which a paced load does not have either. */
const PEAK_IN_FLIGHT = 16;
const SHARE_OF_PEAK = 0.5;
const SECONDS = 5;
/** A load counts as sustained if this share of its puts is answered within its time. */
const SUSTAINED_SHARE = 0.97;

export async function describeSnapshotLatency(
  client: ClusterClient,
  keys: number,
): Promise<string> {
  const run = async (rate: number): Promise<ReturnType<PacedLoad['latencies']['take']>> => {
    const load = new PacedLoad(client, { keys, rate, inFlight: PEAK_IN_FLIGHT });
    await pause(1_000 * SECONDS);
    const latencies = load.latencies.take();
    await load.stop();
    return latencies;
  };

  const peak = (await run(Number.POSITIVE_INFINITY)).count / SECONDS;
  const rate = Math.ceil(SHARE_OF_PEAK * peak);
  const { count, p50Ms, p99Ms, maxMs } = await run(rate);
  const answered = count / SECONDS;
  return (
    `During snapshots of ${formatFigure(keys)} keys, at ${formatFigure(rate)} puts/s of a possible ${formatFigure(peak)}: ` +
    `p50 ${p50Ms} ms, p99 ${p99Ms} ms, at most ${maxMs} ms. The cluster answered ${formatFigure(answered)} puts/s, ` +
    `so it ${answered >= SUSTAINED_SHARE * rate ? 'sustained' : 'did NOT sustain'} this load.`
  );
}
