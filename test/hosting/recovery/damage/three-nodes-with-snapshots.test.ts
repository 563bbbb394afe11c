import { RUNS_LONG_SEARCHES } from '../../../support/search-size.ts';
import { defineMatrix } from './matrix.ts';

const SAMPLE = [
  'first segment, a flipped bit in the middle, on 1 of 3',
  'all segments, a flipped bit at the start, on 3 of 3',
];

defineMatrix(3, true, RUNS_LONG_SEARCHES ? null : SAMPLE);
