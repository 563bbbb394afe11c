/**
 * Keeps the features that the other members have reported in the data directory, where older
 * releases ignore them.
 */

import { join } from 'node:path';
import { z } from 'zod';
import { asNodeId } from '../../../base/brand.ts';
import type { KnownFeatures } from '../../raft/members/features.ts';
import type { FileReader } from './file-reader.ts';

export const FEATURES_FILE = 'features.json';

const Features = z.record(z.string(), z.array(z.string()));

/** A missing or damaged file counts as empty: the members report again. */
export function readFeatures(files: FileReader, dataDir: string): KnownFeatures {
  try {
    const stored = Features.parse(JSON.parse(files.read(join(dataDir, FEATURES_FILE)).toString()));
    return new Map(Object.entries(stored).map(([id, features]) => [asNodeId(id), features]));
  } catch {
    return new Map();
  }
}

export const encodeFeatures = (known: KnownFeatures): string =>
  `${JSON.stringify(Object.fromEntries(known))}\n`;
