/**
 * Option validation for client calls. Unknown options are rejected, so that a typo is never silently ignored.
 */
import type { Admin, Client, ClientOptions, Content } from './api.ts'
import type { GetOptions } from './download/get.ts'
import type { RefOptions, RefSetOptions } from './names/refs.ts'
import { checkOptions, type KnownOptions, type OptionNames, wrongOption } from './nodes/known-options.ts'
import type { Signalled } from './nodes/types.ts'
import type { Bucket } from './upload/bucket-types.ts'
import type { PutOptions } from './upload/importer.ts'
import { discardStreams } from './upload/source-streams.ts'

/** The position of a call's options argument, and its known keys. */
type OptionsSpec = readonly [position: number, known: OptionNames]
type Calls<T> = {
  readonly [K in keyof T]?: T[K] extends (...args: never[]) => unknown ? OptionsSpec : Calls<T[K]>
}

const SIGNAL: KnownOptions<Signalled> = { signal: true }
const CLIENT: KnownOptions<ClientOptions> = {
  url: true,
  urls: true,
  token: true,
  trust: true,
  fetch: true,
  stallMs: true,
  key: true,
  direct: true,
  holdOutMs: true,
  sharedMemory: true,
  secrets: true,
  encrypt: true,
  files: true,
  onProgress: true
}
const PUT: KnownOptions<PutOptions> = {
  ...SIGNAL,
  name: true,
  ref: true,
  replicas: true,
  ack: true,
  onReceipt: true,
  hash: true,
  chunker: true,
  parent: true,
  onParentTooLarge: true,
  digests: true,
  expect: true,
  kept: true,
  cache: true,
  onFile: true,
  encrypt: true
}
/** A CAR is imported unchanged, so it is not chunked. */
const { chunker: _chunker, parent: _parent, onParentTooLarge: _onTooLarge, ...CAR } = PUT
const GET: KnownOptions<GetOptions> = { ...SIGNAL, range: true, verify: true, reuse: true }
const REF: KnownOptions<RefOptions> = { ...SIGNAL, owner: true }
const REF_SET: KnownOptions<RefSetOptions> = {
  ...SIGNAL,
  replicas: true,
  lifetimeMs: true,
  keep: true,
  ifSequence: true,
  ifMatch: true,
  settle: true,
  recover: true,
  hide: true,
  share: true,
  metadata: true
}
const WITH_PROGRESS = { ...SIGNAL, onProgress: true } as const

const CONTENT: Calls<Content> = {
  locate: [1, SIGNAL],
  place: [1, SIGNAL],
  resolve: [1, SIGNAL],
  nameState: [1, SIGNAL],
  isEncrypted: [1, SIGNAL],
  encrypts: [0, { ...SIGNAL, ref: true, encrypt: true }],
  getTree: [1, { ...SIGNAL, reuse: true }],
  digests: [1, SIGNAL],
  find: [1, SIGNAL]
}

const ADMIN: Calls<Admin> = {
  s3Keys: {
    list: [0, SIGNAL],
    add: [
      0,
      {
        ...SIGNAL,
        label: true,
        lifetimeMs: true,
        buckets: true,
        readOnly: true,
        noDelete: true,
        objectsOnly: true,
        policy: true,
        prefix: true,
        id: true,
        secret: true,
        private: true,
        makePrivate: true
      }
    ],
    setLabel: [2, SIGNAL],
    rm: [1, SIGNAL]
  },
  tokens: {
    add: [0, { ...SIGNAL, may: true, lifetimeMs: true, label: true, local: true }],
    list: [0, { ...SIGNAL, local: true }],
    rm: [1, SIGNAL]
  },
  origins: {
    add: [1, SIGNAL],
    list: [0, SIGNAL],
    rm: [1, SIGNAL]
  },
  whatIf: [1, WITH_PROGRESS],
  safetyWithout: [1, SIGNAL],
  page: [0, { secret: true }],
  prove: [1, WITH_PROGRESS],
  salvage: [1, { ...SIGNAL, gone: true, discardRanges: true, accept: true }],
  scrub: [0, WITH_PROGRESS],
  scrubNetwork: [0, WITH_PROGRESS],
  fsck: [0, { ...WITH_PROGRESS, repair: true }],
  importBucket: [
    1,
    {
      ...WITH_PROGRESS,
      source: true,
      encrypt: true,
      delete: true,
      verify: true,
      force: true,
      dryRun: true,
      onFinding: true
    }
  ],
  usage: [0, SIGNAL],
  revokeInvites: [0, { ...SIGNAL, force: true }],
  setCompression: [1, SIGNAL],
  setMinCopies: [1, SIGNAL],
  expel: [1, { ...SIGNAL, force: true }],
  setUploadRate: [1, SIGNAL],
  clockProblem: [0, SIGNAL],
  confirmedTime: [0, SIGNAL],
  lending: [0, SIGNAL],
  outlook: [0, SIGNAL],
  renewLeases: [0, { ...SIGNAL, keys: true, offlineOnly: true, adopt: true }],
  disks: {
    list: [0, SIGNAL],
    add: [1, { ...SIGNAL, capacity: true }],
    drain: [1, { ...SIGNAL, force: true }]
  },
  refused: { list: [0, SIGNAL], add: [1, SIGNAL], rm: [1, SIGNAL] },
  gc: [0, { ...SIGNAL, now: true }],
  leave: [0, { ...WITH_PROGRESS, force: true }]
}

const CALLS: Calls<Client> = {
  put: [1, { ...PUT, title: true }],
  putDir: [1, { ...PUT, title: true, total: true, preview: true }],
  get: [1, GET],
  getBlock: [1, { ...SIGNAL, decrypt: true }],
  walk: [1, SIGNAL],
  ls: [1, SIGNAL],
  stat: [1, SIGNAL],
  has: [1, SIGNAL],
  status: [1, SIGNAL],
  waitFor: [1, { ...SIGNAL, replicas: true }],
  events: [0, { ...SIGNAL, types: true }],
  refs: {
    get: [1, { ...REF, latest: true }],
    set: [2, REF_SET],
    rm: [1, REF_SET],
    list: [0, { ...REF, all: true, trusted: true, pins: true, name: true, metadataKey: true }],
    watch: [1, REF],
    history: [1, SIGNAL],
    diff: [2, SIGNAL],
    rollback: [1, { ...WITH_PROGRESS, sequence: true }]
  },
  trash: {
    delete: [2, { ...SIGNAL, onProgress: true, lifetimeMs: true, permanent: true }],
    retainFiles: [2, WITH_PROGRESS],
    retainRoots: [1, SIGNAL],
    move: [2, { ...SIGNAL, onProgress: true }],
    remove: [1, { ...SIGNAL, lifetimeMs: true }],
    list: [0, SIGNAL],
    restore: [1, { ...SIGNAL, onProgress: true, into: true }],
    purge: [1, SIGNAL]
  },
  mirrors: {
    add: [1, { ...SIGNAL, lagMs: true, auto: true, leaseMs: true }],
    list: [0, SIGNAL],
    get: [1, SIGNAL],
    rm: [1, SIGNAL],
    promote: [1, { ...SIGNAL, name: true }],
    waitFor: [1, WITH_PROGRESS]
  },
  pins: {
    list: [0, { ...REF, cid: true, name: true, automatic: true, versionsOf: true }],
    addAll: [1, SIGNAL],
    rmAll: [1, SIGNAL],
    add: [1, { ...SIGNAL, name: true, hide: true, replicas: true, lifetimeMs: true, mustExist: true }],
    rm: [1, { name: true, all: true }]
  },
  kept: [1, { ...SIGNAL, cache: true, pin: true, unchanged: true, entriesMax: true, onTooLarge: true }],
  share: [1, { ...SIGNAL, lifetimeMs: true, name: true }],
  link: [1, { ...SIGNAL, lifetimeMs: true, server: true, title: true }],
  car: { export: [1, SIGNAL], import: [1, { ...CAR, title: true }] },
  invite: [0, { ...SIGNAL, lifetimeMs: true, once: true }],
  content: CONTENT,
  admin: ADMIN
}

const PRECONDITIONS = { ifMatch: true, ifNoneMatch: true } as const
const BUCKET: Calls<Bucket> = {
  create: [0, { ...SIGNAL, encrypt: true }],
  put: [2, { ...SIGNAL, ...PRECONDITIONS, replicas: true, ack: true, type: true, asPath: true }],
  get: [1, GET],
  info: [1, SIGNAL],
  rm: [1, { ...SIGNAL, ...PRECONDITIONS }],
  list: [0, { ...SIGNAL, prefix: true, delimiter: true, after: true, limit: true }],
  watch: [0, { ...SIGNAL, prefix: true, known: true, onRetry: true }],
  usage: [0, SIGNAL],
  setQuota: [1, { ...SIGNAL, only: true }]
}

/** @throws TypeError */
export function checkClientOptions(options: ClientOptions): void {
  checkOptions('createClient', options, CLIENT)
}

/** Wraps a client so that its calls fail with a TypeError on unknown options. */
export function withCheckedOptions(client: Client): Client {
  return checked(client, CALLS, 'client') as Client
}

export function withCheckedBucket(bucket: Bucket): Bucket {
  return checked(bucket, BUCKET, 'bucket') as Bucket
}

function checked(parts: object, calls: Calls<object>, name: string): object {
  const entries = Object.entries(parts).map(([key, part]: [string, unknown]) => {
    const spec = (calls as Record<string, OptionsSpec | Calls<object>>)[key]
    const path = `${name}.${key}`
    if (spec === undefined) return [key, part]
    if (typeof part !== 'function') return [key, checked(part as object, spec as Calls<object>, path)]
    const [position, known] = spec as OptionsSpec
    const call = (...args: unknown[]): unknown => {
      const error = wrongOption(path, args[position], known)
      if (error === undefined) return part(...args)
      discardStreams(args[position - 1]) // the source of a put precedes its options
      return failed(error)
    }
    return [key, call]
  })
  return Object.fromEntries(entries)
}

/** A failed result that fits any call: it can be awaited, iterated, or asked for progress. */
function failed(
  error: TypeError
): Promise<never> & AsyncIterable<never> & { progress(): AsyncIterable<never> } {
  const promise = Promise.reject(error)
  const next = (): Promise<never> => promise
  return Object.assign(promise, {
    next,
    return: next,
    throw: next,
    async *progress() {},
    [Symbol.asyncIterator]: () => ({ next })
  })
}
