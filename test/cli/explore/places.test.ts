import { expect, it } from 'vitest';
import { placeOf } from '../../../src/cli/explore/places.ts';

it.each([
  ['visits', 'put:visits'],
  ['/app/v1/locks/job', 'put:/app/v1/locks/'],
  ['jobs/', 'put:jobs/'],
  ['orders/7/state', 'put:orders/'],
  ['orders/ab3f09c2-77aa-4d0e-9c1b-2f6a8e5d4c3b/state', 'put:orders/'],
  ['orders/VxStGXR_ZjdHiB-myTabc/state', 'put:orders/'],
  ['job-17', 'put:job-'],
  ['ab3f09c2-77aa', 'put'],
  ['a b,#/c', 'put:a%20b%2C%23/'],
])('gives the key %s the place %s', (key, place) => {
  expect(placeOf({ method: 'put', keys: [key], deletes: false })).toBe(place);
});
