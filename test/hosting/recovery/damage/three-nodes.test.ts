import { RUNS_LONG_SEARCHES } from '../../../support/search-size.ts';
import { defineMatrix } from './matrix.ts';

const SAMPLE = ['both votes, deletion, on 1 of 3', 'both votes, an older version, on 2 of 3'];

defineMatrix(3, false, RUNS_LONG_SEARCHES ? null : SAMPLE);
