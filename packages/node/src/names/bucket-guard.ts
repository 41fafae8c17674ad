/**
 * The core's bucket guard, applied to a drafted record. The guard relies on fields in the ref's metadata, so
 * a record that points a ref at an existing bucket gets them from that bucket's settings.
 */
import {
  type BucketSettings,
  type BucketSnapshot,
  bytesAt,
  CODECS,
  checkDeletable,
  ciphertextIn,
  decodeSettings,
  type GetBlock,
  getObject,
  hasBindingSettings,
  listVersions,
  openPart,
  pageOf,
  readNode,
  refFieldsOf,
  retainsBindingSettings,
  SETTINGS_KEY
} from '@cairn/blocks'
import {
  CairnError,
  checkRestrictedUpdate,
  equalBytes,
  facetsOf,
  fromRefName,
  guardRefUpdate,
  hasBucketHistory,
  isUnreadable,
  type RefBody,
  type RefWant,
  recordType,
  withBucketFields
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { createPeerClocks, type PeerClocksDeps } from '../health/peer-clocks.ts'
import type { RefUpdateOptions } from '../shell/names.ts'
import type { Shell } from '../shell/shell.ts'

export type BucketGuardDeps = PeerClocksDeps & Pick<Shell, 'claimer' | 'reads' | 'secrets'>

interface DraftedUpdate {
  readonly before: RefBody | undefined
  readonly next: RefBody
  readonly want: Pick<RefWant, 'root' | 'lifetimeMs'>
}

/** Returns the record to sign. @throws CairnError OBJECT_LOCKED, FORBIDDEN, NO_PROVIDER */
export async function guardDraft(
  shell: BucketGuardDeps,
  { before, next, want }: DraftedUpdate,
  { bucket: isCommit = false, restricted, added }: RefUpdateOptions
): Promise<RefBody> {
  if (isCommit) return guardRefUpdate(before, next, true)
  if (restricted) checkRestrictedUpdate(before, next)
  // Without a shared key, the buckets are this node's and its siblings'.
  const isServed = next.owner === shell.claimer.id || !shell.claimer.shared
  const isReleased = !isServed && next.root === undefined && (await hasNoLockedVersion(shell, before))
  const body = guardRefUpdate(before, next, isReleased)
  if (!isServed || want.root === 'same' || want.root === undefined || recordType(body) === 'pin') return body
  await checkBindingSettings(shell, { before, next: body }, added)
  return await withDerivedFields(shell, body, { added, lifetimeMs: want.lifetimeMs })
}

/**
 * A promotion may set a guarded bucket back, because its later versions are retained as a fork. The state
 * that it continues has obeyed the bucket's rules.
 */
export async function guardPromotion(
  shell: BucketGuardDeps,
  { before, next }: Omit<DraftedUpdate, 'want'>
): Promise<RefBody> {
  const isFailover = before?.root !== undefined
  return isFailover ? guardRefUpdate(before, next, true) : await withDerivedFields(shell, next)
}

/**
 * A bucket's settings are in its tree, so another root would drop its Deny or its default encryption.
 * @throws CairnError FORBIDDEN; NO_PROVIDER, WRONG_SECRET if it may have a policy that cannot be read
 */
async function checkBindingSettings(
  shell: BucketGuardDeps,
  { before, next }: Omit<DraftedUpdate, 'want'>,
  added: RefUpdateOptions['added']
): Promise<void> {
  if (before?.root === undefined || next.root === undefined || equalBytes(before.root, next.root)) return
  const facets = facetsOf(before.metadata)
  const mayHavePolicy = facets.bucket?.settingsMs !== undefined
  if (!mayHavePolicy && !hasBucketHistory(facets)) return
  const current = await openBucket(shell, before)
    .then(async (bucket) => {
      if (bucket === undefined && mayHavePolicy) await refuseIfBucket(shell, before)
      return await settingsOf(bucket)
    })
    .catch(async (error: unknown): Promise<BucketSettings> => {
      if (!isUnreadable(error)) throw error
      // A recovery returns to an earlier state of the bucket, and judges its settings itself.
      if (mayHavePolicy && (await openBucket(shell, next, added)) === undefined) throw error
      return {}
    })
  if (!hasBindingSettings(current)) return
  if (retainsBindingSettings(current, await settingsOf(await openBucket(shell, next, added)))) return
  const setting = current.defaultEncryption === undefined ? 'policy, which has a Deny' : 'default encryption'
  throw new CairnError(
    'FORBIDDEN',
    `${fromRefName(next.name)} was not changed: that would drop the bucket's ${setting}`,
    {
      hint: 'write its objects with an S3 client, or first remove that setting'
    }
  )
}

/** The root of an encrypted bucket shows its type also without the key. @throws CairnError WRONG_SECRET */
async function refuseIfBucket({ reads }: BucketGuardDeps, record: RefBody): Promise<void> {
  const root = record.root && CID.decode(record.root)
  if (root?.code !== CODECS['dag-pb']) return
  if (readNode(root, await bytesAt(root, (stored) => reads.get(stored))).type !== 'bucket') return
  throw new CairnError(
    'WRONG_SECRET',
    `${fromRefName(record.name)} was not changed: it is a bucket whose policy this node cannot read`,
    { hint: 'use a node that has its encryption key, or another name' }
  )
}

async function settingsOf(bucket: BucketSnapshot | undefined): Promise<BucketSettings> {
  return decodeSettings(await bucket?.get(SETTINGS_KEY))
}

/** The record with the fields of its root, if that is a bucket that this node can decrypt. */
export async function withDerivedFields(
  shell: BucketGuardDeps,
  body: RefBody,
  { added, lifetimeMs }: Pick<RefUpdateOptions, 'added'> & Pick<RefWant, 'lifetimeMs'> = {}
): Promise<RefBody> {
  const bucket = await openBucket(shell, body, added)
  return bucket === undefined ? body : withBucketFields(body, await refFieldsOf(bucket), lifetimeMs)
}

/**
 * S3 cannot empty a locked bucket that was promoted under another key, so it may be removed as a whole once
 * all its locks have ended.
 * @throws CairnError OBJECT_LOCKED for the first version that is still locked; CLOCK_UNCONFIRMED
 */
async function hasNoLockedVersion(shell: BucketGuardDeps, record: RefBody | undefined): Promise<boolean> {
  const isLocked = facetsOf(record?.metadata).bucket?.rules === 'lock'
  const bucket = record && isLocked ? await openBucket(shell, record) : undefined
  if (bucket === undefined) return false
  const time = await createPeerClocks(shell).agreedTime()
  for await (const version of listVersions(bucket)) checkDeletable(version, { time })
  return true
}

/** Undefined if the root is no bucket, or is encrypted with a key that this node lacks. */
async function openBucket(
  { reads, secrets }: BucketGuardDeps,
  record: Pick<RefBody, 'root'>,
  added?: RefUpdateOptions['added']
): Promise<BucketSnapshot | undefined> {
  const root = record.root && CID.decode(record.root)
  if (root?.code !== CODECS['dag-pb']) return undefined
  const getBlock: GetBlock = async (cid) => {
    const pending = added?.blocks.find((block) => block.cid.equals(cid))?.bytes
    const bytes = pending ?? (await bytesAt(cid, (stored) => reads.get(stored)))
    return (ciphertextIn(cid, bytes) && (await openPart(await secrets(), cid, bytes)))?.bytes ?? bytes
  }
  try {
    if (readNode(root, await getBlock(root)).type !== 'bucket') return undefined
  } catch (error) {
    if (CairnError.is(error, 'BAD_DAG') || CairnError.is(error, 'WRONG_SECRET')) return undefined
    throw error
  }
  return { get: (key) => getObject(root, key, getBlock), page: (options) => pageOf(root, getBlock, options) }
}
