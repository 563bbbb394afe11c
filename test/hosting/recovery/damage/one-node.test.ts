import { RUNS_LONG_SEARCHES } from '../../../support/search-size.ts';
import { defineMatrix } from './matrix.ts';

const SAMPLE = [
  'first segment, a flipped bit at the start, on 1 of 1',
  'middle segment, a flipped bit in the middle, on 1 of 1',
  'all segments, deletion, on 1 of 1',
  'format.json, zero length, on 1 of 1',
  'cluster.json, deletion',
];

defineMatrix(1, false, RUNS_LONG_SEARCHES ? null : SAMPLE);
if (RUNS_LONG_SEARCHES) defineMatrix(1, true, null);
