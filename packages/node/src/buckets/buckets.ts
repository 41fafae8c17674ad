/**
 * Bucket API of a node. A bucket is a network-owned ref that points to a prolly tree of objects. Reads ask a
 * quorum for the ref, so they are linearizable; writes take the commit path (`committer.ts`).
 */
import {
  createExpirySearch,
  decodeSettings,
  openRequest,
  runTask,
  SETTINGS_KEY,
  VERSIONS_PREFIX
} from '@cairn/blocks'
import {
  CairnError,
  createLru,
  distancesOf,
  facetsOf,
  fromRefName,
  LISTING_KEYS,
  recordType,
  toRefName
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Bucket, BucketSettings, GetOptions, NodeBuckets } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import { coalesce } from '../base/batcher.ts'
import { serveClaimedNodes } from '../blocks/claimed-nodes.ts'
import { pinOf } from '../claims/pin-record.ts'
import { createFiles } from '../files/files.ts'
import { createPeerClocks, serveClock } from '../health/peer-clocks.ts'
import { isAmongFriends } from '../home/network.ts'
import { recordDefaultEncryption } from '../migrations/encryption-field.ts'
import { replacedMsOf } from '../names/replacement-time.ts'
import type { ClientUploads } from '../shell/direct-uploads.ts'
import type { Shell } from '../shell/shell.ts'
import { createBucketRefs, requireBucket } from './bucket-refs.ts'
import { createCommitter } from './committer.ts'
import { withLossChecks } from './damaged-base.ts'
import { withDirectUploads } from './file-claims.ts'
import { firstTree } from './first-tree.ts'
import { createFlattener } from './flatten.ts'
import { type Folds, mayWriteDeltas, startFolds } from './folds.ts'
import { createKnownBuckets } from './known-buckets.ts'
import { withLargeChanges } from './large-changes.ts'
import { type LifecycleDeps, startLifecyclePasses } from './lifecycle.ts'
import { withAgreedTime, withCorrectedDates } from './locked-writes.ts'
import { bucketsWithMinCopies, checkCopies, type MinCopiesParts } from './min-copies.ts'
import { type SalvageDeps, salvage } from './salvage.ts'
import { type SettingsDeps, updateSettings } from './settings.ts'
import { createTrash } from './trash.ts'
import { startTrashExpiry, timeAmongFriends } from './trash-expiry.ts'
import { createTrashRefs } from './trash-refs.ts'
import { type BucketRef, createBucketTrees, sinceOf, timesOf } from './trees.ts'
import { countedUsage, createUsageCounter } from './usage.ts'

type BucketsDeps = SalvageDeps & Pick<Shell, 'recordForeground' | 'compression' | 'minCopies'>

/**
 * Minimum interval between reads that several callers share, ms. Each costs this node and another a message,
 * and the callers of a commit tend to read at the same moment.
 */
const READ_SPACING_MS = 1
/** Roots whose settings are cached. */
const SETTINGS_ROOTS_MAX = 256

export function createBuckets(
  shell: BucketsDeps,
  uploads: Pick<ClientUploads, 'find'>
): { buckets: NodeBuckets } & Pick<Folds, 'foldAll'> {
  const { refs, claimer } = shell
  const trees = createBucketTrees(shell, () => mayWriteDeltas(shell))
  const bucketRefs = createBucketRefs(shell)
  const flattener = createFlattener(shell, trees, bucketRefs)
  const knownBuckets = createKnownBuckets(shell, bucketRefs, trees)
  serveClaimedNodes(shell)
  serveClock(shell)
  const clocks = createPeerClocks(shell)
  // Strangers are not trusted with the time.
  const trustsClocks = claimer.shared || isAmongFriends(shell.network)
  const majorityMs = async () => (trustsClocks ? await clocks.timeIfSlow() : undefined)
  const committer = createCommitter(shell, {
    trees,
    refs: bucketRefs,
    onOverlay: flattener.schedule,
    nowMs: async () => (await majorityMs()) ?? Date.now()
  })
  const readNow = (name: string) => runTask(committer.log.read(name))
  const readShared = coalesce(readNow, READ_SPACING_MS)
  const { isDistant } = distancesOf(shell.core)
  // Sharing a read means waiting for the one in flight, which between sites costs a round trip.
  const readLogged = (name: string) => (isDistant() ? readNow(name) : readShared(name))
  const versionOf = async (typed: string, { known, orExpired }: GetOptions = {}): Promise<BucketRef> => {
    const name = toRefName(typed)
    if (known) return await bucketRefs.known(name)
    const ref = await readLogged(name)
    const mayHaveExpired = ref !== undefined && ref.root === undefined && ref.lifetimeMs > 0
    return orExpired && mayHaveExpired ? await bucketRefs.expired(name) : requireBucket(name, ref)
  }
  const searchExpiry = createExpirySearch()
  const settingsByRoot = createLru<string, BucketSettings>({ max: SETTINGS_ROOTS_MAX })
  const write = withLargeChanges(
    shell,
    withCorrectedDates(withAgreedTime(withDirectUploads(committer.change, uploads.find), clocks), majorityMs)
  )
  const read = async (ref: BucketRef, signal?: AbortSignal) =>
    withLossChecks(shell, ref, await trees.open(ref, signal))

  const { folded, foldAll } = startFolds(shell, bucketRefs, committer, (record) =>
    recordDefaultEncryption(shell, bucketRefs.latest, record)
  )

  const create: MinCopiesParts['create'] = async (typed, options, minCopies) => {
    const { encrypt = shell.network.personal === true } = options ?? {}
    return await committer.create(toRefName(typed), async (former) => {
      if (minCopies) checkCopies(shell)
      return { ...(await firstTree(shell, typed, { encrypt, former })), minCopies }
    })
  }

  const buckets: Omit<NodeBuckets, 'trash'> = {
    folded,
    async list(options) {
      return (await refs.list(claimer.id, { ...options, keys: [LISTING_KEYS.names] })).flatMap(
        (ref) => bucketOf(ref) ?? []
      )
    },
    create: (typed, options) => create(typed, options, false),
    async encrypted(typed) {
      // Never cached: if the bucket was just re-created as encrypted, the caller would store plain bytes.
      const ref = await readLogged(toRefName(typed))
      const secret = ref?.root && (await trees.secretOf({ ...ref, root: ref.root }))
      return secret && createFiles(shell, secret)
    },
    knownPlain: knownBuckets.find,
    async remove(typed) {
      await committer.remove(toRefName(typed), async (tree) => {
        for (const prefix of ['', VERSIONS_PREFIX]) {
          if ((await tree.page({ prefix, limit: 1, ignoreLost: true })).entries.length === 0) continue
          return new CairnError('NOT_EMPTY', `bucket ${typed} is not empty`, {
            hint: `delete its ${prefix === '' ? 'objects' : 'noncurrent versions and delete markers'} first`
          })
        }
        return undefined
      })
    },
    async usage(name) {
      const ref = await versionOf(name)
      const tree = await trees.open(ref)
      const { quota = {} } = decodeSettings(await tree.get(SETTINGS_KEY))
      // Counting is a write. It must not turn a directory into a bucket, evict a retained root or renew a
      // lifetime. With counters, a client could no longer build the tree of an encrypted bucket.
      const isPlainBucket = tree.root.equals(ref.root) && ref.keep === 0 && ref.lifetimeMs === 0
      const isCountable = isPlainBucket && tree.secret === undefined
      const count = () => (isCountable ? counter.count(name) : counter.scan(tree, `${tree.root}`))
      return { ...((await countedUsage(tree)) ?? (await count())), quota }
    },
    async changeEncrypted(typed, request) {
      const name = toRefName(typed)
      const secret = await trees.secretOf(await bucketRefs.latest(name))
      if (secret === undefined) throw new CairnError('BAD_REQUEST', `the bucket ${typed} is not encrypted`)
      await write(name, [await openRequest(secret, name, request, Date.now())])
    },
    async get(name, key, options) {
      const ref = await versionOf(name, options)
      return await (await read(ref)).get(key)
    },
    async page(name, { signal, ...options }) {
      const tree = await read(await versionOf(name), signal)
      return await tree.page(options)
    },
    async snapshot(name, version) {
      const ref = await versionOf(name, version)
      const tree = await trees.open(ref)
      /** The search for expired objects reads only blocks, so it needs a root with the log's entries. */
      let folding: Promise<{ root: CID }> | undefined
      const foldedRoot = async (): Promise<CID> => {
        if (ref.log?.entries.length) folding ??= bucketRefs.latest(ref.name)
        return ((await folding) ?? tree).root
      }
      return {
        encrypted: tree.secret && createFiles(shell, tree.secret),
        replicas: ref.replicas,
        uploadTarget: () => (version?.known ? undefined : knownBuckets.confirmedTarget(ref)),
        sinceMs: sinceOf(ref.metadata) ?? (await tree.get(SETTINGS_KEY))?.modifiedMs,
        replacedMs: replacedMsOf(ref.metadata),
        isDirectory: tree.isOverBase && !tree.root.equals(ref.root),
        async isOneFile() {
          const [first] = tree.isOverBase
            ? (await (await read(ref, undefined)).page({ limit: 1 })).entries
            : []
          return first !== undefined && 'cid' in first && first.cid.equals(ref.root)
        },
        async settings() {
          const root = `${ref.root}`
          const settings = settingsByRoot.get(root) ?? decodeSettings(await tree.get(SETTINGS_KEY))
          settingsByRoot.set(root, settings)
          return settings
        },
        get: (key) => withLossChecks(shell, ref, tree).get(key),
        page: async ({ signal, ...options }) => (await read(ref, signal)).page(options),
        ...(tree.isOverBase
          ? {}
          : { skipUnexpired: async (query) => searchExpiry(await foldedRoot(), tree.getBlock, query) })
      }
    },
    salvage: (name, options = {}) => salvage(shell, bucketRefs, name, options),
    updateSettings: (name, update) => updateSettings(settings, name, update),
    change: async (name, changes) => await write(toRefName(name), changes),
    replace: (name, changed) => committer.replace(toRefName(name), changed)
  }
  const counter = createUsageCounter(buckets)
  const settings: SettingsDeps = {
    ...buckets,
    plainFiles: createFiles(shell),
    countUsage: counter.count
  }
  const knownReplicas = (typed: string) => bucketRefs.local(toRefName(typed))?.replicas
  const withMinCopies = bucketsWithMinCopies(shell, { buckets, settings, knownReplicas, create })
  Object.defineProperty(buckets, 'withMinCopies', { value: withMinCopies })
  const lifecycle: LifecycleDeps = {
    buckets,
    names: async () =>
      (await refs.list(claimer.id, { keys: [LISTING_KEYS.names] })).flatMap(
        (ref) => (facetsOf(ref.metadata).bucket?.hasLifecycle && bucketOf(ref)?.name) || []
      ),
    agreedTime: clocks.agreedTime,
    hasTrustedPeers: () => claimer.shared && clocks.hasPeers(),
    usable: () => shell.usable(),
    log: (level, text) => shell.log(level, text)
  }
  startLifecyclePasses(lifecycle, (work) => shell.during(work))
  const entries = createTrashRefs(shell, bucketRefs)
  startTrashExpiry(
    { ...lifecycle, ...(isAmongFriends(shell.network) && timeAmongFriends(clocks)), entries },
    (work) => shell.during(work)
  )
  const trash = createTrash({ buckets, bucketRefs, trees, entries, clocks })
  return { buckets: Object.assign(buckets, { trash }), foldAll }
}

/** Pins and claim groups have the same owner, but are not buckets. */
function bucketOf(ref: RefRecordView): Bucket | undefined {
  if (ref.root === undefined || pinOf(ref) !== undefined || recordType(ref) === 'claim-group')
    return undefined
  return { name: fromRefName(ref.name), createdMs: timesOf(ref.metadata).createdMs }
}
