/** `BUCKET@TIME`: a versioned bucket as it was at a time, written as in backup states or in ISO 8601. */
import { bucketAt, type GetBlock, type parseCid } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError, operand, safe } from '@cairn/core'
import { undefinedOn } from '../api/errors.ts'
import { parseNameAtTime } from './time-suffix.ts'

type Cid = ReturnType<typeof parseCid>

export interface PastBucket {
  name: string
  /** The bucket's present root. */
  root: Cid
  /** A virtual folder with the objects of that time. */
  folder: Cid
  /** What follows the time, without its first slash. */
  path: string
}

/**
 * Finds `NAME@TIME/path`. Undefined for other text, and if NAME does not exist.
 * @throws CairnError NOT_FOUND if NAME is not a versioned bucket
 */
export async function findPastBucket(
  text: string,
  { client, getBlock, signal }: { client: Client; getBlock: GetBlock; signal: AbortSignal }
): Promise<PastBucket | undefined> {
  const wanted = parseNameAtTime(text)
  if (wanted === undefined) return undefined
  const { name, untilMs, path } = wanted
  const resolved = (typed: string) =>
    client.content.resolve(typed, { signal }).catch(undefinedOn('NOT_FOUND'))
  // A name with a date in it takes precedence, as it always has.
  if ((await resolved(text)) !== undefined) return undefined
  const { root, path: below = [] } = (await resolved(name)) ?? {}
  if (root === undefined || below.length > 0) return undefined
  const folder = await bucketAt(root, untilMs, getBlock)
  if (folder !== undefined) return { name, root, folder, path: path.slice(1) }
  throw new CairnError('NOT_FOUND', `${safe(name)} has no versioning, and no backup state of that time`, {
    hint: `if it is a backup, list its states: cairn backup ls ${operand(name)}`
  })
}
