/** The tours of test/released that start processes. Never remove a line of their records. */
import { expect, it } from 'vitest';
import { findLostFields, readRecord, recordOf } from '../released/output-fields.ts';
import { TOURS } from '../released/tours.ts';

it.each(['processes', 'lab'] as const)(
  'keeps the released fields of the tour %s',
  async (name) => {
    const released = readRecord(recordOf(name));

    expect(released.length).toBeGreaterThan(100);
    expect(await findLostFields(released, TOURS[name])).toEqual([]);
  },
  600_000,
);
