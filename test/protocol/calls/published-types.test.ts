/**
 * The type checker runs the assertions about types: `npm run lint` fails if a field is in only a
 * type or only its schema.
 */

import { readFileSync } from 'node:fs';
import { expect, expectTypeOf, it } from 'vitest';
import { GENERATED_FILE, generateStatusTypes } from '../../../build/status-types.ts';
import type { Inferred } from '../../../src/base/field-schemas.ts';
import type { traceRecordSchema } from '../../../src/protocol/calls/trace-methods.ts';
import type { RaftEvent, RaftStatus } from '../../../src/protocol/raft/status.ts';
import type { StateDivergence } from '../../../src/protocol/status/divergence.ts';
import type { raftEventSchema } from '../../../src/protocol/status/event-schema.ts';
import type { Halt } from '../../../src/protocol/status/halt.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import type { memberStatusSchema } from '../../../src/protocol/status/status-schema.ts';
import type { TraceRecord } from '../../../src/protocol/status/trace.ts';
import type { StateHashCheckpoint } from '../../../src/store/replica/checkpoints.ts';

type Leaf = string | number | boolean | null | undefined;
type PathsBelow<T> = { [Key in keyof T & string]-?: Key | `${Key}.${Paths<T[Key]>}` }[keyof T &
  string];
/**
 * The names of all fields, such as `links.peer`. Assignability alone would miss an optional field.
 */
type Paths<T> = T extends Leaf
  ? never
  : T extends readonly (infer Item)[]
    ? Paths<Item>
    : PathsBelow<T>;
type Differences<A, B> = Exclude<Paths<A>, Paths<B>> | Exclude<Paths<B>, Paths<A>>;

/** The Raft core's configuration has these fields, and a client's parser drops them. */
type Dropped = `configuration.${'addresses' | 'joining' | 'removed'}${string}`;

it('has generated the types of the status from the current schemas', () => {
  expect(readFileSync(GENERATED_FILE, 'utf8'), 'run `npm run generate:status-types`').toBe(
    generateStatusTypes(),
  );
  expectTypeOf<Inferred<typeof memberStatusSchema>>().toExtend<MemberStatus>();
  expectTypeOf<MemberStatus>().toExtend<Inferred<typeof memberStatusSchema>>();
});

it('has a field in the schema for everything that the Raft core and the replica report', () => {
  type Reported = RaftStatus & {
    halted: Halt;
    divergence: StateDivergence;
    checkpoints: StateHashCheckpoint;
  };
  expectTypeOf<
    Exclude<Paths<Reported>, Paths<Inferred<typeof memberStatusSchema>>>
  >().toExtend<Dropped>();
  expectTypeOf<Inferred<typeof raftEventSchema>>().toExtend<RaftEvent>();
  expectTypeOf<Differences<Inferred<typeof raftEventSchema>, RaftEvent>>().toBeNever();
});

it('publishes the type that the schema of trace records accepts', () => {
  type Accepted = Inferred<typeof traceRecordSchema>;
  expectTypeOf<Accepted>().toExtend<TraceRecord>();
  expectTypeOf<Differences<Accepted, TraceRecord>>().toBeNever();
});
