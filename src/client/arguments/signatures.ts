/**
 * The forms of the client's public methods, for check-calls.ts. The schemas of the protocol check
 * lengths and ranges.
 */

import { LIMITS } from '../../base/limits.ts';
import { propertiesOf } from '../../base/properties.ts';
import { CLIENT_NAME } from '../../protocol/connection/client-name.ts';
import {
  all,
  boolean,
  type Check,
  callback,
  must,
  noCallback,
  number,
  object,
  oneOf,
  optional,
  record,
  type Signature,
  text,
} from './check-calls.ts';
import { isRecord } from './strict-input.ts';

const unchecked: Check = () => null;

const isSignal = (value: unknown): boolean =>
  'aborted' in propertiesOf(value) && 'addEventListener' in propertiesOf(value);
const SIGNAL = optional(must('signal', 'an AbortSignal, such as controller.signal', isSignal));
const milliseconds = (what: string): Check =>
  must(what, 'a number of milliseconds', (value) => typeof value === 'number');

/** A time since 1970 has 13 digits, which no meant duration has. */
const DEADLINE = all(milliseconds('deadlineMs'), (value) =>
  Number(value) >= 1e12 && Number(value) < 1e13
    ? 'deadlineMs is a duration, not a point in time'
    : null,
);

type Fields = Readonly<Record<string, Check>>;

const options = (fields: Fields = {}): Check =>
  optionsWithoutDeadline({ ...fields, deadlineMs: optional(DEADLINE) });

function optionsWithoutDeadline(fields: Fields): Check {
  const check = record('The options', { ...fields, signal: SIGNAL });
  return (value) => {
    if (value === undefined) return null;
    if (isSignal(value)) return 'A signal is passed as { signal }';
    if (Symbol.asyncDispose in propertiesOf(value)) {
      return 'A lease is passed as { lease }, and a lock as lock.fence in a transaction';
    }
    return check(value);
  };
}

const TTL = all(milliseconds('ttlMs'), (value) =>
  Number(value) < LIMITS.minLeaseTtlMs
    ? `ttlMs is in milliseconds, and at least ${LIMITS.minLeaseTtlMs}`
    : null,
);
const KEY = text('The key');
const NODE = optional(text('The node'));
const LEASE = number('The id of the lease');
const READ_FROM = optional(oneOf('readFrom', 'leader', 'any'));
const isValue = (value: unknown): boolean => typeof value === 'string' || ArrayBuffer.isView(value);
const VALUE: Check = (value) => {
  const problem = must('The value', 'a string or a Uint8Array', isValue)(value);
  const isData =
    isRecord(value) || Array.isArray(value) || ['number', 'boolean'].includes(typeof value);
  return problem !== null && isData ? `${problem}; JSON.stringify() makes a string of it` : problem;
};
const NAME = must('The name', 'a string', (value) =>
  ['string', 'number', 'bigint'].includes(typeof value),
);

const CALL = options();
const RETRY = { retry: boolean('retry') };
const NODE_CALL = optional(options(RETRY));
const WRITE_FIELDS = { ordered: boolean('ordered') };
const WRITE = options(WRITE_FIELDS);
const EXPIRY_FIELDS = { lease: unchecked, ttlMs: TTL };
const PUT = options({ ...WRITE_FIELDS, ...EXPIRY_FIELDS });
const READ_FIELDS = {
  consistency: unchecked,
  node: NODE,
  readFrom: READ_FROM,
  diverged: unchecked,
};
const READ = options({ ...READ_FIELDS, revision: unchecked });
const LOCK = options({ ttlMs: TTL, owner: must('owner', 'a string', isValue) });
const WATCH = options({
  maxOutageMs: milliseconds('maxOutageMs'),
  firstNode: NODE,
  onStart: optional(callback('onStart')),
  onTrouble: optional(callback('onTrouble')),
});

const bound = (what: string): Check => optional(text(what));

/** The keys of a read, a delete or a watch. The schemas of the protocol check the `others`. */
function keys(what: string, ...others: readonly string[]): Check {
  const fields = record(what, {
    prefix: bound('prefix'),
    start: bound('start'),
    end: bound('end'),
    ...Object.fromEntries(others.map((name) => [name, unchecked])),
  });

  // In etcd, the end "\0" means all further keys, and an empty one the start alone.
  const isEtcdEnd: Check = (value) => {
    const { start, end } = propertiesOf(value);
    return (end === '' || end === '\0') && start
      ? 'No key sorts before this end; omit end to include all remaining keys'
      : null;
  };

  return all(fields, isEtcdEnd);
}

const selectsKeys: Check = (range) =>
  ['prefix', 'start', 'end'].some((name) => name in propertiesOf(range))
    ? null
    : 'The range selects no keys: give prefix, start or end (an empty prefix means all keys)';

/** `{ key: undefined }` would watch all keys. */
const hasKeys: Check = (value) => {
  const { key, prefix, start, end } = propertiesOf(value);
  const isLost =
    'key' in propertiesOf(value) && [key, prefix, start, end].every((bound) => bound === undefined);
  return isLost ? 'The key is undefined' : null;
};

const listener = (name: string): Check =>
  all(object('The listener'), (value) => callback(name)(propertiesOf(value)[name]));

const isMember = (value: unknown): boolean => isRecord(value) && typeof value['url'] === 'string';

const call = (usage: string, ...params: readonly Check[]): Signature => ({ usage, params });
const syncCall = (usage: string, ...params: readonly Check[]): Signature => ({
  usage,
  params,
  isSync: true,
});
export const withoutArguments = (usage: string): Signature => ({
  usage,
  params: [],
  rest: noCallback,
});
/**
 * For a method that ends something. Hooks of test runners and event listeners may call it with
 * their own arguments.
 */
export const endingCall = (usage: string): Signature => ({
  usage,
  params: [
    (value) => {
      if (!isRecord(value)) return noCallback(value);
      return CALL({ deadlineMs: value['deadlineMs'], signal: value['signal'] });
    },
  ],
  rest: noCallback,
});

export const CLIENT_SIGNATURES = {
  put: call('await put(key, value, { ttlMs?, lease?, deadlineMs? })', KEY, VALUE, PUT),
  get: call('const { kv } = await get(key, { revision?, consistency?, deadlineMs? })', KEY, READ),
  getBytes: call('await getBytes(key, { revision?, consistency?, deadlineMs? })', KEY, READ),
  delete: call(
    'await delete(key, { if?, deadlineMs? }); deleteRange() and transaction() delete several keys',
    KEY,
    options({
      ...WRITE_FIELDS,
      if: must('if', 'a condition such as { modRevision: 7 }', isRecord),
    }),
  ),
  deleteRange: call(
    'await deleteRange({ prefix }) or deleteRange({ start, end })',
    all(keys('The range'), selectsKeys),
    WRITE,
  ),
  cas: call(
    'await cas(key, expect, value, { ttlMs?, lease?, deadlineMs? }); expect is null for a key that must not exist',
    KEY,
    must(
      'The expected value',
      'null, a string or a Uint8Array',
      (value) => value === null || isValue(value),
    ),
    VALUE,
    PUT,
  ),
  transaction: call(
    'await transaction({ compare?, success?, failure? }, { deadlineMs? })',
    object('The transaction'),
    WRITE,
  ),
  range: call(
    'await range({ prefix?, start?, end?, limit?, reverse?, keysOnly?, countOnly? }, { revision?, consistency?, deadlineMs? })',
    keys('The query', 'limit', 'reverse', 'keysOnly', 'countOnly'),
    READ,
  ),
  entries: syncCall(
    'for await (const { key, value } of entries(prefix, { revision?, deadlineMs? }))',
    optional(text('The prefix')),
    READ,
  ),
  history: call(
    'await history(key, { limit?, before? }, { consistency?, deadlineMs? })',
    KEY,
    optional(record('The page', { limit: unchecked, before: unchecked })),
    options(READ_FIELDS),
  ),
  watch: syncCall(
    'for await (const event of watch({ key } or { prefix } or { start, end }, { signal? }))',
    all(keys('The query', 'key', 'fromRevision', 'previous'), hasKeys),
    WATCH,
  ),
  update: call(
    'await update(key, (value) => newValue, { ttlMs?, lease?, deadlineMs? })',
    KEY,
    callback('The change'),
    options(EXPIRY_FIELDS),
  ),
  mirror: call(
    'const copy = await mirror(prefix, { onChange?, signal? })',
    text('The prefix'),
    options({
      onChange: optional(callback('onChange')),
      onTrouble: optional(callback('onTrouble')),
    }),
  ),
  end: endingCall('await end({ deadlineMs? })'),
  compact: call('await compact(revision)', number('The revision'), CALL),
  retryUnknown: call('await retryUnknown({ deadlineMs? })', CALL),
  lease: call(
    'await lease({ ttlMs })',
    all(options({ ttlMs: unchecked }), (value) => TTL(propertiesOf(value)['ttlMs'])),
  ),
  grantLease: call('await grantLease(ttlMs)', TTL, CALL),
  revokeLease: call('await revokeLease(lease.id)', LEASE, WRITE),
  keepLeasesAlive: call(
    'await keepLeasesAlive([lease.id, …])',
    must(
      'The leases',
      'an array of ids',
      (value) => typeof value === 'object' && Symbol.iterator in propertiesOf(value),
    ),
    CALL,
  ),
  leaseTimeToLive: call(
    'await leaseTimeToLive(lease.id, { keys? })',
    LEASE,
    options({ keys: unchecked }),
  ),
  listLeases: call(
    'await listLeases({ after?, limit? })',
    options({ after: unchecked, limit: unchecked }),
  ),
  lock: call(
    'const lock = await lock(name, { ttlMs?, deadlineMs? }); then await lock.release()',
    NAME,
    LOCK,
  ),
  tryLock: call(
    'const lock = await tryLock(name, { ttlMs? }); then await lock?.release()',
    NAME,
    LOCK,
  ),
  election: syncCall('await election(name).campaign(value, { ttlMs?, deadlineMs? })', NAME),
  status: call("await status('n1')", NODE, NODE_CALL),
  members: call("await members('n1')", NODE, NODE_CALL),
  usage: call(
    "await usage('n1', prefix)",
    NODE,
    optional(text('The prefix')),
    optional(options({ ...RETRY, separators: unchecked })),
  ),
  logRows: call(
    "await logRows('n1', from, limit)",
    NODE,
    number('from'),
    number('limit'),
    NODE_CALL,
  ),
  subscribe: call(
    "await subscribe('n1', topics, { onEvent, onEnd })",
    text('The node'),
    must('The topics', 'an array', Array.isArray),
    listener('onEvent'),
    NODE_CALL,
  ),
  trace: call(
    "await trace('n1', { isDetailed, after }, { onRecords, onEnd })",
    text('The node'),
    record('The selection', { isDetailed: boolean('isDetailed'), after: unchecked }),
    listener('onRecords'),
    NODE_CALL,
  ),
  admin: call(
    "await admin('n1', method, params)",
    NODE,
    text('The method'),
    optional(object('The params')),
    NODE_CALL,
  ),
  replaceMembers: syncCall(
    'replaceMembers([{ id, url }, …])',
    all(must('The members', 'an array', Array.isArray), (value) =>
      (value as readonly unknown[]).every(isMember) ? null : 'Each member needs an id and a url',
    ),
  ),
  close: { ...withoutArguments('close()'), isSync: true },
};

export const ELECTION_SIGNATURES = {
  campaign: call(
    'const term = await campaign(value, { ttlMs?, deadlineMs? })',
    VALUE,
    options({ ttlMs: TTL }),
  ),
  lead: call(
    'await lead(value, async ({ signal, fence }) => { … }, { ttlMs?, signal? })',
    VALUE,
    callback('The work'),
    optionsWithoutDeadline({ ttlMs: TTL }),
  ),
  leader: call('await leader({ deadlineMs? })', CALL),
  observe: syncCall('for await (const leader of observe({ signal? }))', WATCH),
};

const CLIENT_FIELDS = {
  defaultDeadlineMs: optional(milliseconds('defaultDeadlineMs')),
  readFrom: READ_FROM,
  clusterId: optional(text('clusterId')),
  clientName: optional(
    must(
      'clientName',
      'up to 64 letters, digits and " ._@-"',
      (value) => typeof value === 'string' && CLIENT_NAME.test(value),
    ),
  ),
  token: must(
    'token',
    "a string, such as readFileSync('client.token', 'utf8')",
    (value) => typeof value === 'string',
  ),
  endpoints: must('endpoints', 'an array of URLs', Array.isArray),
  tls: optional(record('tls', { ca: unchecked })),
  dial: unchecked,
};

export const CONSTRUCTOR_SIGNATURE = call(
  "new RaftKvClient({ endpoints: ['ws://HOST:PORT'], token }), or await RaftKvClient.local()",
  all(
    record('The options', CLIENT_FIELDS, ['runtime']),
    (value) => CLIENT_FIELDS.endpoints(propertiesOf(value)['endpoints']),
    (value) => CLIENT_FIELDS.token(propertiesOf(value)['token']),
  ),
);

export const LOCAL_SIGNATURE = call(
  'await RaftKvClient.local({ cluster?, home?, defaultDeadlineMs? })',
  optional(
    record('The options', {
      ...CLIENT_FIELDS,
      cluster: optional(text('cluster')),
      home: optional(text('home')),
    }),
  ),
);
