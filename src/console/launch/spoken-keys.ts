/**
 * For screen readers: says which values differ on nodes that are cut off or far behind, as the
 * first view shows them.
 */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { summarizeValue } from '../../base/text/value-text.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import {
  compareKeys,
  findKeySource,
  isIncomplete,
  isSameSource,
  type KeyComparison,
  type KeySource,
  listKeys,
} from '../state/key-comparison.ts';
import { addMetricsSample, NO_METRICS } from '../state/metrics.ts';
import { groupByAnswers, type NodeKeys, valueOn } from '../state/stale-keys.ts';
import { isTrafficKey } from '../state/traffic-generator.ts';

const READ_EVERY_MS = 1_000;
/**
 * Each key is announced once, and only so many until the nodes agree again. A busy store would
 * drown everything else.
 */
const MAX_ANNOUNCED = 8;
const TEXT_CELLS = 60;

/** Returns a function that stops the announcements. */
export function announceStaleKeys(driver: ClusterDriver, say: (text: string) => void): () => void {
  const announced = new Set<string>();
  let metrics = NO_METRICS;
  let read: KeySource | null = null;
  let copies: readonly NodeKeys[] = [];
  let timer: NodeJS.Timeout | null = null;

  /** Resolves with the time that the next read must wait. */
  const compare = async (): Promise<number> => {
    const status = driver.status();
    const wall = Date.now();
    metrics = addMetricsSample(metrics, status, wall);
    const source = findKeySource({ status, metrics, moment: null, now: performance.now(), wall });
    if (source?.stale.length === 0) announced.clear();
    if (
      source === null ||
      source.stale.length === 0 ||
      isSameSource(source, read) ||
      announced.size >= MAX_ANNOUNCED
    ) {
      return 0;
    }

    const comparison = await compareKeys(
      driver.kv,
      { ...source, isPast: false, known: null },
      copies,
    );

    read = isIncomplete(comparison) ? null : source;
    copies = comparison.copies;
    for (const [key, sentence] of describeDifferences(comparison, source.node)) {
      if (timer === null || announced.has(key) || announced.size >= MAX_ANNOUNCED) continue;
      announced.add(key);
      say(sentence);
    }

    return comparison.pauseMs;
  };
  const repeat = async (): Promise<void> => {
    const pauseMs = await compare();
    if (timer !== null) timer = setTimeout(repeat, Math.max(READ_EVERY_MS, pauseMs));
  };
  timer = setTimeout(repeat, READ_EVERY_MS);
  return () => {
    if (timer !== null) clearTimeout(timer);
    timer = null;
  };
}

function describeDifferences(
  comparison: KeyComparison,
  node: string,
): readonly (readonly [key: string, sentence: string])[] {
  const describe = (kv: KeyValue | null): string =>
    kv === null ? 'not there' : `"${summarizeValue(kv.value, TEXT_CELLS)}"`;
  return listKeys(comparison).flatMap(({ key, kv }) => {
    const others = groupByAnswers(comparison.copies, [key]).flatMap((side) => {
      const own = valueOn(side, key);
      return own === undefined || own?.value === kv?.value
        ? []
        : `${describe(own)} on ${joinWithConjunction(side.nodes)}`;
    });
    const sentence = `The key ${sanitizeUntrustedText(key, TEXT_CELLS)} is ${describe(kv)} on ${node}, but ${others.join(', and ')}.`;
    return others.length === 0 || isTrafficKey(key) ? [] : [[key, sentence] as const];
  });
}
