/**
 * Bucket API of a node. A bucket is a network-owned ref that points to a prolly tree of objects. Reads ask a
 * quorum for the ref, so they are linearizable; writes go through the leader (`leader.ts`).
 */
import { type Block, decodeSettings, emptyBucket, emptySealedBucket, SETTINGS_KEY } from '@cairn/blocks'
import {
  BUCKET_CREATED,
  CairnError,
  DEDUP_KEY,
  fromRefName,
  readDedup,
  toRefName,
  writeDedup
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Bucket, BucketSettings, NodeBuckets } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import { createFiles } from '../files/files.ts'
import { pinOf } from '../names/pin-record.ts'
import type { Shell } from '../shell/shell.ts'
import { replaceBucket } from './client-commit.ts'
import { type Committer, createCommitter } from './committer.ts'
import { createFlattener } from './flatten.ts'
import { createBucketLeader } from './leader.ts'
import { updateSettings } from './settings.ts'
import { createBucketTrees, timesOf } from './trees.ts'

type BucketsDeps = Pick<
  Shell,
  | 'id'
  | 'home'
  | 'network'
  | 'crypto'
  | 'claimer'
  | 'secrets'
  | 'core'
  | 'store'
  | 'transport'
  | 'rpcHandlers'
  | 'uploads'
  | 'reads'
  | 'refs'
  | 'during'
  | 'usable'
  | 'nameOf'
  | 'log'
>

export function createBuckets(shell: BucketsDeps): NodeBuckets {
  const { refs, claimer } = shell
  const contents = createBucketTrees(shell)
  const votes: Committer = createCommitter(shell, contents, (name) => folding.due(name))
  const folding = createFlattener(shell, contents, votes)
  const orders = createBucketLeader(shell, votes)

  const buckets: NodeBuckets = {
    async list() {
      return (await refs.list(claimer.id)).flatMap((ref) => bucketOf(ref) ?? [])
    },
    async create(typed, { encrypt = shell.network.genesis !== undefined } = {}) {
      const name = toRefName(typed)
      const found = await votes.look(name)
      if (found?.root !== undefined) return false
      const { root, blocks: nodes } = await newBucket(shell, encrypt)
      const to = { root, before: root, nodes }
      const dedup = writeDedup(readDedup(undefined, found ?? { epoch: 0, sequence: 0 }))
      const metadata = { [BUCKET_CREATED]: `${Date.now()}`, by: shell.id, [DEDUP_KEY]: dedup }
      try {
        // Buckets retain no earlier versions, so that deleting frees space.
        await votes.point(name, to, { ifSequence: found?.sequence ?? 0, metadata, keep: 0 })
        return true
      } catch (error) {
        if (!CairnError.is(error, 'REF_STALE')) throw error
        return false
      }
    },
    async encrypted(typed) {
      // Never cached: if the bucket was just re-created as encrypted, the caller would store plain bytes.
      const ref = await votes.look(toRefName(typed))
      const secret = ref?.root && (await contents.secretOf({ ...ref, root: ref.root }))
      return secret && createFiles(shell, secret)
    },
    async remove(typed) {
      const name = toRefName(typed)
      const ref = await votes.latest(name)
      const { entries } = await (await contents.open(ref)).page({ limit: 1 })
      if (entries.length > 0) {
        throw new CairnError('NOT_EMPTY', `bucket ${typed} is not empty`, {
          hint: 'delete its objects first'
        })
      }
      await refs.set(name, { root: undefined, ifSequence: ref.sequence }, claimer)
    },
    async get(name, key, { known = false } = {}) {
      const ref = await (known ? votes.known(toRefName(name)) : votes.latest(toRefName(name)))
      return await (await contents.open(ref)).get(key)
    },
    async page(name, { signal, ...options }) {
      const tree = await contents.open(await votes.latest(toRefName(name)), signal)
      return await tree.page(options)
    },
    async snapshot(name, { known = false } = {}) {
      const ref = await (known ? votes.known(toRefName(name)) : votes.latest(toRefName(name)))
      const tree = await contents.open(ref)
      let settings: Promise<BucketSettings> | undefined
      return {
        encrypted: tree.secret && createFiles(shell, tree.secret),
        settings: () => (settings ??= tree.get(SETTINGS_KEY).then(decodeSettings)),
        get: (key) => tree.get(key),
        page: async ({ signal, ...options }) => (await contents.open(ref, signal)).page(options)
      }
    },
    updateSettings: (name, update) => updateSettings(buckets, createFiles(shell), name, update),
    async change(name, changes) {
      await orders.change(toRefName(name), changes)
    },
    replace: (name, changed) => replaceBucket(shell, votes, { ...changed, name: toRefName(name) })
  }
  return buckets
}

/** The root and blocks of an empty bucket. @throws CairnError WRONG_SECRET */
async function newBucket(
  { secrets }: BucketsDeps,
  encrypt: boolean
): Promise<{ root: CID; blocks: readonly Block[] }> {
  if (!encrypt) {
    const block = emptyBucket()
    return { root: block.cid, blocks: [block] }
  }
  const [secret] = await secrets()
  if (secret !== undefined) return await emptySealedBucket(secret)
  throw new CairnError('WRONG_SECRET', 'this node has no encryption key', {
    hint: 'create one on its machine: cairn key phrase'
  })
}

/** Pins have the same owner, but are not buckets. */
function bucketOf(ref: RefRecordView): Bucket | undefined {
  if (ref.root === undefined || pinOf(ref) !== undefined) return undefined
  return { name: fromRefName(ref.name), createdMs: timesOf(ref.metadata).createdMs }
}
