/**
 * The forms of the client's public methods, for check-calls.ts. The schemas of the protocol check
 * lengths and ranges.
 */

import { LIMITS } from '../../base/limits.ts';
import { propertiesOf } from '../../base/properties.ts';
import { CLIENT_NAME } from '../../store/net/clients/client-name.ts';
import {
  type Advice,
  all,
  boolean,
  type Check,
  callback,
  must,
  noCallback,
  number,
  oneOf,
  optional,
  record,
  type Signature,
  text,
} from './check-calls.ts';
import { isRecord } from './strict-input.ts';

const unchecked: Check = () => null;

// These names mean something here in other calls, or in the clients of etcd, Redis and the Web
// Locks API.
const TIMEOUT: Advice = [
  /^((request|command|acquire|wait)?timeout(ms)?|deadline|waitms)$/,
  'use deadlineMs',
];
const SIGNAL: Advice = [/^abort(signal|controller)$/, 'use signal'];
const CONDITION: Advice = [
  /^(if|if(not)?(exists|absent|present|match|nonematch|version|value|revision)|unless|compares?|conditions?|[nx]x|expect(ed)?|exists|fence|version|(create|mod)revision|prev(value|exist|index))$/,
  'use cas(), or transaction() with compare',
];
const LIFETIMES =
  /^(lease(id)?|ttl(ms|s|sec|seconds)?|keepttl|expir(es?|y|ation)(in|at|after)?(ms)?|[ep]x(at)?)$/;
const PREVIOUS: Advice = [
  /^(get|prevkv|previous)$/,
  'use transaction() with a get step before the change',
];
const RANGES = /^((is|with)?prefix|recursive|recurse|fromkey|start|end|rangeend)$/;
const QUERY =
  /^(limit|count|offset|reverse|order|sort(by|order|target)?|keysonly|countonly|match)$/;
const REVISION: Advice = [/^((at|from|start)?rev(ision)?|version)$/, 'use revision'];
const IN_QUERY = 'put it into the query';
const WRITE_ADVICE: readonly Advice[] = [
  CONDITION,
  [
    LIFETIMES,
    'get a lease from grantLease(ttlMs) or lease({ ttlMs }), and put the key with { lease }',
  ],
  PREVIOUS,
];

const isSignal = (value: unknown): boolean =>
  'aborted' in propertiesOf(value) && 'addEventListener' in propertiesOf(value);
const milliseconds = (what: string): Check =>
  must(what, 'a number of milliseconds', (value) => typeof value === 'number');

/** A time since 1970 has 13 digits, which no meant duration has. */
const DEADLINE = all(milliseconds('deadlineMs'), (value) =>
  Number(value) >= 1e12 && Number(value) < 1e13
    ? 'deadlineMs is a duration, not a point in time'
    : null,
);

function options(
  fields: Readonly<Record<string, Check>> = {},
  advice: readonly Advice[] = [],
): Check {
  const common = {
    deadlineMs: optional(DEADLINE),
    signal: optional(must('signal', 'an AbortSignal, such as controller.signal', isSignal)),
  };

  const check = record('The options', { ...common, ...fields }, [TIMEOUT, SIGNAL, ...advice]);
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
const NODE_CALL = optional(options({ retry: boolean('retry') }));
const WRITE_FIELDS = { ordered: boolean('ordered') };
const WRITE = options(WRITE_FIELDS, WRITE_ADVICE);
const PUT = options({ ...WRITE_FIELDS, lease: unchecked }, WRITE_ADVICE);
const READ_FIELDS = { consistency: unchecked, node: NODE, readFrom: READ_FROM };
const read = (...advice: readonly Advice[]): Check =>
  options({ ...READ_FIELDS, revision: unchecked }, [REVISION, ...advice]);
const GET = read([RANGES, 'range() and entries() read several keys']);

const CLAIM_ADVICE: readonly Advice[] = [
  [LIFETIMES, 'use ttlMs'],
  [/^(duration|lock(timeout|ttl))$/, 'use ttlMs'],
  [
    /^(ifavailable|(no)?wait|(non)?blocking|try|retry(count)?|retries)$/,
    'lock() waits up to deadlineMs, and tryLock() does not wait',
  ],
  [/^(steal|shared)$/, 'a lock has one holder, until it is released or expires'],
  CONDITION,
];
const CLAIM_FIELDS = { ttlMs: TTL, mode: oneOf('mode', 'exclusive') };
const LOCK = options({ ...CLAIM_FIELDS, owner: must('owner', 'a string', isValue) }, CLAIM_ADVICE);

const FILTERS: Advice = [/^(filters?|no(put|delete)|ignore|only)$/, 'skip events by their type'];
const WATCH = options(
  {
    maxOutageMs: milliseconds('maxOutageMs'),
    onStart: optional(callback('onStart')),
    onTrouble: optional(callback('onTrouble')),
  },
  [
    [/^((from|start)?rev(ision)?|previous|prevkv)$/, `${IN_QUERY}, as fromRevision or previous`],
    [RANGES, IN_QUERY],
    FILTERS,
    [
      /^(on(event|change|put|delete|data|error)|callback|handler|listener)$/,
      'read the events and errors with for await',
    ],
  ],
);

const query = (what: string): Check =>
  record(what, {}, [
    [
      /^(deadlinems|signal|consistency|node|readfrom)$/,
      'put it into the options, the next argument',
    ],
  ]);

const bound = (what: string): Check => optional(text(what));

/** The keys of a read, a delete or a watch. */
function keys(what: string, ...advice: readonly Advice[]): Check {
  const fields = record(
    what,
    { prefix: bound('prefix'), start: bound('start'), end: bound('end') },
    [[/^(rangeend|to)$/, 'use end'], [/^(fromkey|from)$/, 'use start'], ...advice],
  );

  // In etcd, the end "\0" means all further keys, and an empty one the start alone.
  const isEtcdEnd: Check = (value) => {
    const { start, end } = propertiesOf(value);
    return (end === '' || end === '\0') && start
      ? 'No key sorts before this end; omit end to include all remaining keys'
      : null;
  };

  return all(query(what), fields, isEtcdEnd);
}

/** A bound that is undefined by mistake would widen a delete to the first or last key. */
const hasBounds: Check = (value) => {
  const range = propertiesOf(value);
  const { key, prefix, start, end } = range;
  if ((key ?? prefix ?? null) !== null) return null;

  const lost = ['prefix', 'start', 'end'].find(
    (name) => name in range && range[name] === undefined,
  );
  if ((start ?? end ?? null) === null) {
    return "The range selects no keys; use { prefix: '' } for all keys";
  }

  return lost === undefined || (start != null && end != null)
    ? null
    : `${lost} is undefined; pass null or leave it out for an open range`;
};

/** `{ key: undefined }` would watch all keys. */
const hasKeys: Check = (value) => {
  const { key, prefix, start, end } = propertiesOf(value);
  const isLost =
    'key' in propertiesOf(value) && [key, prefix, start, end].every((bound) => bound === undefined);
  return isLost ? 'The key is undefined' : null;
};

const listener = (name: string): Check =>
  all(must('The listener', 'an object', isRecord), (value) =>
    callback(name)(propertiesOf(value)[name]),
  );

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
    (value) =>
      typeof value === 'function' ? noCallback(value) : CALL(isRecord(value) ? value : undefined),
  ],
  rest: noCallback,
});

export const CLIENT_SIGNATURES = {
  put: call(
    'await put(key, value, { lease?: await grantLease(ttlMs), deadlineMs? })',
    KEY,
    VALUE,
    PUT,
  ),
  get: call('const { kv } = await get(key, { revision?, consistency?, deadlineMs? })', KEY, GET),
  getBytes: call('await getBytes(key, { revision?, consistency?, deadlineMs? })', KEY, GET),
  delete: call(
    'await delete(key, { if?, deadlineMs? }); deleteRange() and transaction() delete several keys',
    KEY,
    options(
      { ...WRITE_FIELDS, if: must('if', 'a condition such as { modRevision: 7 }', isRecord) },
      [...WRITE_ADVICE, [RANGES, 'use deleteRange({ prefix })']],
    ),
  ),
  deleteRange: call(
    'await deleteRange({ prefix }) or deleteRange({ start, end })',
    all(keys('The range', [/^limit$/, 'it deletes all keys of the range']), hasBounds),
    options(WRITE_FIELDS, [
      ...WRITE_ADVICE,
      [/^(limit|count|dryrun)$/, 'it deletes all keys of the range'],
      [RANGES, 'put it into the range'],
    ]),
  ),
  cas: call(
    'await cas(key, expect, value, { lease?, deadlineMs? }); expect is null for a key that must not exist',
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
    query('The transaction'),
    WRITE,
  ),
  range: call(
    'await range({ prefix?, start?, end?, limit?, reverse?, keysOnly?, countOnly? }, { revision?, consistency?, deadlineMs? })',
    keys('The query', [
      /^(order|sort(by|order|target)?)$/,
      'keys come in their own order, or with reverse: true',
    ]),
    read([RANGES, IN_QUERY], [QUERY, IN_QUERY]),
  ),
  entries: syncCall(
    'for await (const { key, value } of entries(prefix, { revision?, deadlineMs? }))',
    optional(text('The prefix')),
    read([RANGES, 'use range()'], [QUERY, 'use range()']),
  ),
  history: call(
    'await history(key, { limit?, before? }, { consistency?, deadlineMs? })',
    KEY,
    optional(query('The page')),
    options(READ_FIELDS, [
      [/^(limit|before|rev(ision)?)$/, 'limit and before belong to the page, the second argument'],
    ]),
  ),
  watch: syncCall(
    'for await (const event of watch({ key } or { prefix } or { start, end }, { signal? }))',
    all(keys('The query', [/^(start)?rev(ision)?$/, 'use fromRevision'], FILTERS), hasKeys),
    WATCH,
  ),
  update: call(
    'await update(key, (value) => newValue, { lease?: await grantLease(ttlMs), deadlineMs? })',
    KEY,
    callback('The change'),
    options({ lease: unchecked }, [
      CONDITION,
      [
        LIFETIMES,
        'get a lease from grantLease(ttlMs) or lease({ ttlMs }), and pass it as { lease }',
      ],
    ]),
  ),
  mirror: call(
    'const copy = await mirror(prefix, { onChange?, signal? })',
    text('The prefix'),
    options(
      { onChange: optional(callback('onChange')), onTrouble: optional(callback('onTrouble')) },
      [
        [/^(on(event|put|delete|data|update)|callback|handler|listener)$/, 'use onChange'],
        [/^(onerror|maxoutagems)$/, 'use onTrouble, and the signal of the mirror'],
        [REVISION[0], 'a mirror shows the newest revision'],
      ],
    ),
  ),
  end: endingCall('await end({ deadlineMs? })'),
  compact: call('await compact(revision)', number('The revision'), CALL),
  retryUnknown: call('await retryUnknown({ deadlineMs? })', CALL),
  lease: call(
    'await lease({ ttlMs })',
    all(
      options({ ttlMs: unchecked }, [
        [LIFETIMES, 'use ttlMs'],
        [/^(auto)?(keepalive|renew)$/, 'grantLease(ttlMs) grants a lease that is not renewed'],
      ]),
      (value) => TTL(propertiesOf(value)['ttlMs']),
    ),
  ),
  grantLease: call(
    'await grantLease(ttlMs)',
    TTL,
    options({}, [[/^(id|lease(id)?)$/, 'the store chooses the id']]),
  ),
  revokeLease: call('await revokeLease(lease.id)', LEASE, options(WRITE_FIELDS)),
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
  listLeases: call('await listLeases({ after?, limit? })', CALL),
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
  usage: call("await usage('n1', prefix)", NODE, optional(text('The prefix')), NODE_CALL),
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
    record('The selection', { isDetailed: boolean('isDetailed') }),
    listener('onRecords'),
    NODE_CALL,
  ),
  admin: call(
    "await admin('n1', method, params)",
    NODE,
    text('The method'),
    optional(record('The params', {})),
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
    options(CLAIM_FIELDS, CLAIM_ADVICE),
  ),
  lead: call(
    'await lead(value, async ({ signal, fence }) => { … }, { ttlMs?, signal? })',
    VALUE,
    callback('The work'),
    options(
      { ...CLAIM_FIELDS, deadlineMs: () => 'lead() has no deadline; end it with signal' },
      CLAIM_ADVICE,
    ),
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
};
const CLIENT_ADVICE: readonly Advice[] = [
  [/^((request|command|connect|dial)?timeout(ms)?|deadline(ms)?)$/, 'use defaultDeadlineMs'],
  [
    /^((key)?prefix|namespace|db|database)$/,
    'all clients share one set of keys, so put the prefix before each key',
  ],
  [/^(app(lication)?|connection)name$/, 'use clientName'],
  [/^ca$/, 'write tls: { ca }'],
];

export const CONSTRUCTOR_SIGNATURE = call(
  "new RaftKvClient({ endpoints: ['ws://HOST:PORT'], token }), or await RaftKvClient.local()",
  all(
    record('The options', CLIENT_FIELDS, CLIENT_ADVICE),
    (value) => CLIENT_FIELDS.endpoints(propertiesOf(value)['endpoints']),
    (value) => CLIENT_FIELDS.token(propertiesOf(value)['token']),
  ),
);

export const LOCAL_SIGNATURE = call(
  'await RaftKvClient.local({ cluster?, home?, defaultDeadlineMs? })',
  optional(
    record(
      'The options',
      { ...CLIENT_FIELDS, cluster: optional(text('cluster')), home: optional(text('home')) },
      [
        ...CLIENT_ADVICE,
        [/^(cluster)?name$/, 'use cluster'],
        [/^(dir|path|folder)$/, 'use home and cluster'],
        [/^(urls?|hosts?|port|endpoint)$/, 'use new RaftKvClient({ endpoints, token })'],
      ],
    ),
  ),
);
