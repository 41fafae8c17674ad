/**
 * Writes with a token that may only add to a bucket. Each carries the precondition that its key is free, so
 * the commit itself refuses an overwrite, also when two uploads race.
 */
import { dagBlocks, type GetBlock, pathClashOf, stat, viewOfSnapshot } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Buckets, Change } from '../api/index.ts'
import { changeObject } from './bucket-access.ts'
import type { Principal } from './route.ts'

/** Allowance for the inner nodes of a file: a share of its size, and bytes. They take about 50 per leaf. */
const INNER_SHARE_MAX = 0.01
const INNER_BYTES_MAX = 1_024
/** Blocks of one file that are in memory while it is checked. */
const READ_AHEAD_BLOCKS = 2

/**
 * For a request that the guard has admitted: whether it lacks the right to change the bucket freely.
 * @param name as its record stores it
 */
export function mayOnlyAdd(principal: Principal | undefined, { name }: { name: string }): boolean {
  return principal?.may.some((scope) => scope === 'all' || scope === `name:${name}`) !== true
}

/**
 * Stores an object under a free key. A retry finds its own object there, and succeeds without a change.
 * @throws CairnError FORBIDDEN; PRECONDITION_FAILED if the caller itself has required a free key
 */
export async function addObject(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  const { key, object, ifMatch, ifNoneMatch } = change
  if (object === undefined) throw refusal(bucket, `not delete ${JSON.stringify(key)}`)
  if (ifMatch !== undefined) throw refusal(bucket, `not replace ${JSON.stringify(key)}`)
  await refuseHiding(buckets, bucket, key)
  try {
    // While versioning is suspended, even a put under a free key can replace a noncurrent version.
    await changeObject(buckets, bucket, { ...change, ifNoneMatch: '*', preserve: true })
  } catch (error) {
    if (!CairnError.is(error, 'PRECONDITION_FAILED')) throw error
    await refuseHiding(buckets, bucket, key)
    // The commit's own message has the ETag, which this token may have no right to read.
    const hint = 'use another key'
    if (ifNoneMatch !== undefined)
      throw new CairnError('PRECONDITION_FAILED', `${JSON.stringify(key)} was not changed: it exists`, {
        hint
      })
    const existing = await buckets.get(bucket, key)
    if (existing?.cid.equals(object.cid) && existing.type === object.type && !existing.lost) return
    throw refusal(bucket, `not replace ${JSON.stringify(key)}, which exists`, hint)
  }
}

/** The commit refuses a clash too, also between uploads that race. This check gives the reason. */
async function refuseHiding(buckets: Buckets, bucket: string, key: string): Promise<void> {
  const snapshot = await buckets.snapshot(bucket).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
  })
  if (snapshot === undefined) return
  if (await snapshot.isOneFile?.()) throw refusal(bucket, 'not turn that file into a bucket')
  const clash = await pathClashOf(viewOfSnapshot(snapshot), key)
  if (clash) throw refusal(bucket, `not add ${JSON.stringify(key)}, because ${clash}`, 'use another key')
}

function refusal(bucket: string, what: string, hint = `use a token that may name:${bucket}`): CairnError {
  return new CairnError('FORBIDDEN', `this token may add to ${bucket}, but ${what}`, { hint })
}

/**
 * Reads a file that an untrusted client has built. A wrong size would evade the bucket's quota, and a missing
 * block would fail the other writes of the same commit. @throws CairnError BAD_REQUEST, BAD_DAG, NO_PROVIDER
 */
export async function checkFile(
  { cid, size }: { cid: CID; size: number },
  getBlock: GetBlock
): Promise<void> {
  const mismatch = () =>
    new CairnError('BAD_REQUEST', `${cid} is not a file of ${size} bytes`, {
      hint: 'send the CID and the size of the file that was uploaded'
    })
  const root = await stat(cid, getBlock)
  if (root.type !== 'file' || root.size !== size) throw mismatch()
  let bytesLeft = size * (1 + INNER_SHARE_MAX) + INNER_BYTES_MAX
  for await (const { bytes } of dagBlocks(cid, getBlock, { readAhead: READ_AHEAD_BLOCKS })) {
    bytesLeft -= bytes.length
    if (bytesLeft < 0) throw mismatch()
  }
}
