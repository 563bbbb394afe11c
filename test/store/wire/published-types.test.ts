/** The type checker runs these assertions: `npm run lint` fails if a field is in only a type or only its schema. */
import { expectTypeOf, it } from 'vitest';
import type { Inferred } from '../../../src/base/field-schemas.ts';
import type { LogRow, MemberStatus, NodeEvent } from '../../../src/store/replica/status.ts';
import type { TraceRecord } from '../../../src/store/replica/trace.ts';
import type { memberStatusSchema, nodeEventSchema, raftLogRowSchema } from '../../../src/store/wire/status-schema.ts';
import type { traceRecordSchema } from '../../../src/store/wire/trace-methods.ts';

type Leaf = string | number | boolean | null | undefined;
type PathsBelow<T> = { [Key in keyof T & string]-?: Key | `${Key}.${Paths<T[Key]>}` }[keyof T & string];
/** The names of all fields, such as `links.peer`. Assignability alone would miss an optional field. */
type Paths<T> = T extends Leaf ? never : T extends readonly (infer Item)[] ? Paths<Item> : PathsBelow<T>;
type Differences<A, B> = Exclude<Paths<A>, Paths<B>> | Exclude<Paths<B>, Paths<A>>;

/** The Raft core's configuration has these fields, and a client's parser drops them. */
type Dropped = `configuration.${'addresses' | 'joining' | 'removed'}${string}`;

it('publishes the types that the schemas of statuses, log rows and events accept', () => {
  expectTypeOf<Inferred<typeof memberStatusSchema>>().toExtend<MemberStatus>();
  expectTypeOf<MemberStatus>().toExtend<Inferred<typeof memberStatusSchema>>();
  expectTypeOf<Differences<Inferred<typeof memberStatusSchema>, MemberStatus>>().toExtend<Dropped>();
  expectTypeOf<LogRow>().toExtend<Inferred<typeof raftLogRowSchema>>();
  expectTypeOf<Differences<Inferred<typeof raftLogRowSchema>, LogRow>>().toBeNever();
  expectTypeOf<Inferred<typeof nodeEventSchema>>().toExtend<NodeEvent>();
  expectTypeOf<Differences<Inferred<typeof nodeEventSchema>, NodeEvent>>().toExtend<`status.${Dropped}`>();
});

it('publishes the type that the schema of trace records accepts', () => {
  type Accepted = Inferred<typeof traceRecordSchema>;
  expectTypeOf<Accepted>().toExtend<TraceRecord>();
  expectTypeOf<Differences<Accepted, TraceRecord>>().toBeNever();
});
