/** Makes property tests draw the same cases in each run. `PROPERTY_SEED` draws others. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });
