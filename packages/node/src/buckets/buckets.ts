/**
 * Bucket API of a node. A bucket is a network-owned ref that points to a prolly tree of objects. Reads ask a
 * quorum for the ref, so they are linearizable; writes take the commit path (`committer.ts`).
 */
import { type Block, decodeSettings, emptyBucket, emptySealedBucket, SETTINGS_KEY } from '@cairn/blocks'
import { CairnError, createLru, fromRefName, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Bucket, BucketSettings, NodeBuckets } from '../api/buckets.ts'
import type { RefRecordView } from '../api/refs.ts'
import { createFiles } from '../files/files.ts'
import { pinOf } from '../names/pin-record.ts'
import type { Shell } from '../shell/shell.ts'
import { createBucketRefs } from './bucket-refs.ts'
import { createCommitter } from './committer.ts'
import { createFlattener } from './flatten.ts'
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

/** Roots whose settings are cached. */
const SETTINGS_ROOTS_MAX = 256

export function createBuckets(shell: BucketsDeps): NodeBuckets {
  const { refs, claimer } = shell
  const contents = createBucketTrees(shell)
  const votes = createBucketRefs(shell)
  const folding = createFlattener(shell, contents, votes)
  const committer = createCommitter(shell, { trees: contents, refs: votes, onOverlay: folding.due })
  const settingsByRoot = createLru<string, BucketSettings>({ max: SETTINGS_ROOTS_MAX })

  const buckets: NodeBuckets = {
    async list() {
      return (await refs.list(claimer.id)).flatMap((ref) => bucketOf(ref) ?? [])
    },
    async create(typed, { encrypt = shell.network.genesis !== undefined } = {}) {
      return await committer.create(toRefName(typed), () => newBucket(shell, encrypt))
    },
    async encrypted(typed) {
      // Never cached: if the bucket was just re-created as encrypted, the caller would store plain bytes.
      const ref = await votes.look(toRefName(typed))
      const secret = ref?.root && (await contents.secretOf({ ...ref, root: ref.root }))
      return secret && createFiles(shell, secret)
    },
    async remove(typed) {
      await committer.remove(toRefName(typed), async (tree) => {
        if ((await tree.page({ limit: 1 })).entries.length === 0) return undefined
        return new CairnError('NOT_EMPTY', `bucket ${typed} is not empty`, {
          hint: 'delete its objects first'
        })
      })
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
      return {
        encrypted: tree.secret && createFiles(shell, tree.secret),
        async settings() {
          const root = `${ref.root}`
          const settings = settingsByRoot.get(root) ?? decodeSettings(await tree.get(SETTINGS_KEY))
          settingsByRoot.set(root, settings)
          return settings
        },
        get: (key) => tree.get(key),
        page: async ({ signal, ...options }) => (await contents.open(ref, signal)).page(options)
      }
    },
    updateSettings: (name, update) => updateSettings(buckets, createFiles(shell), name, update),
    async change(name, changes) {
      await committer.change(toRefName(name), changes)
    },
    replace: (name, changed) => committer.replace(toRefName(name), changed)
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
