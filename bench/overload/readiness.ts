/**
 * Polls `/readyz` of each node, as a load balancer does. A probe also fails if it gets no response.
 */
import { setTimeout as sleep } from 'node:timers/promises';

const INTERVAL_MS = 250;
const TIMEOUT_MS = 5_000;

export interface Readiness {
  readonly probes: number;
  /** The node and the reason of each failed probe. */
  readonly failures: readonly string[];
}

async function probe(nodeUrl: string): Promise<string | null> {
  const response = await fetch(new URL('/readyz', nodeUrl.replace(/^ws/, 'http')), {
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const text = await response.text();
  return response.ok ? null : `${response.status} ${text.trim()}`;
}

/** Returns the function that stops the probes. */
export function watchReadiness(
  nodes: readonly { readonly id: string; readonly url: string }[],
): () => Promise<Readiness> {
  const failures: string[] = [];
  let probes = 0;
  let isStopped = false;
  const loops = nodes.map(async ({ id, url }) => {
    for (; !isStopped; await sleep(INTERVAL_MS)) {
      const failure = await probe(url).catch(String);
      probes += 1;
      if (failure !== null) failures.push(`${id}: ${failure}`);
    }
  });

  return async () => {
    isStopped = true;
    await Promise.all(loops);
    return { probes, failures };
  };
}
