/**
 * Records what a release promises: `npm run record-release`, after a build. It adds the new names
 * of the interface and the new fields of outputs, a sample of the files that users keep, and a
 * sample of the data folder if the stored format is new. It replaces no sample.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { STORED_FORMAT } from '../../src/store/storage/format-mark.ts';
import { recordInterface } from './interface.ts';
import { listCurrentInterface } from './interface-entries.ts';
import { recordFields, recordOf } from './output-fields.ts';
import { recordData } from './record-data.ts';
import { recordFiles } from './record-files.ts';
import { listSamples, type Sample, writeSample } from './sample.ts';
import { TOURS } from './tours.ts';

const ROOT = join(import.meta.dirname, '../..');
const PROGRAM = join(ROOT, 'bin/raftkv-tui.js');
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

async function recordOnce(name: string, record: () => Promise<Sample<unknown>>): Promise<void> {
  if ([...listSamples('format'), ...listSamples('files')].includes(name)) {
    console.log(`The sample ${name} exists, and stays as it is.`);
    return;
  }

  writeSample(name, await record());
  console.log(`Recorded the sample ${name}.`);
}

recordInterface(await listCurrentInterface());
console.log('The list of the released interface is up to date.');

for (const [name, run] of Object.entries(TOURS)) await recordFields(recordOf(name), run);
console.log('The fields of the outputs are up to date.');

await recordOnce(`format-${STORED_FORMAT}`, () => recordData(PROGRAM, STORED_FORMAT));
await recordOnce(`files-${version}`, () => recordFiles(PROGRAM));
