/** `BUCKET@TIME`: a versioned bucket as it was at a time. The syntax is that of backup states. */
import { bucketAt, type GetBlock, type parseCid } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { parseTitle } from './backup-states.ts'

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
 * Finds `NAME@2026-12-25T120000/path`, or `NAME@2026-12-25/path` for the end of that day, in UTC. Undefined
 * for other text, and if NAME is not a versioned bucket.
 */
export async function findPastBucket(
  text: string,
  { client, getBlock, signal }: { client: Client; getBlock: GetBlock; signal: AbortSignal }
): Promise<PastBucket | undefined> {
  const [, title, time = 'T235959', path = ''] =
    /^(.+?@\d{4}-\d\d-\d\d)(T\d{6})?(?:\/(.*))?$/s.exec(text) ?? []
  const { name, atMs = 0 } = parseTitle(`${title}${time}`) ?? {}
  if (name === undefined) return undefined
  try {
    // A name with a date in it takes precedence, as it always has.
    if (await isResolvable(client, text, signal)) return undefined
    const { root, path: below } = await client.meant(name, { signal })
    const folder = below.length === 0 ? await bucketAt(root, atMs + 999, getBlock) : undefined
    return folder && { name, root, folder, path }
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined
    throw error
  }
}

async function isResolvable(client: Client, text: string, signal: AbortSignal): Promise<boolean> {
  try {
    await client.meant(text, { signal })
    return true
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return false
    throw error
  }
}
