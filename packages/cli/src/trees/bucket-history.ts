/** `BUCKET@TIME`: a versioned bucket as it was at a time, written as in backup states or in ISO 8601. */
import { bucketAt, type GetBlock, type parseCid } from '@cairn/blocks'
import type { Client, Meant } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand, safe } from '../output/format.ts'

type Cid = ReturnType<typeof parseCid>

const AT_TIME = /^(.+?)@(\d{4}-\d\d-\d\d)(?:T(\d\d):?(\d\d):?(\d\d)(\.\d+)?(Z|[+-]\d\d:?\d\d)?)?(?:\/(.*))?$/s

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
 * Finds `NAME@2026-12-25T120000/path` or `NAME@2026-12-25T13:00:00+01:00/path`. A date or a whole second
 * means its end, in UTC unless it has an offset. Undefined for other text, and if NAME does not exist.
 * @throws CairnError NOT_FOUND if NAME is not a versioned bucket
 */
export async function findPastBucket(
  text: string,
  { client, getBlock, signal }: { client: Client; getBlock: GetBlock; signal: AbortSignal }
): Promise<PastBucket | undefined> {
  const [, name, day, hour = '23', minute = '59', second = '59', fraction = '.999', zone = 'Z', path = ''] =
    AT_TIME.exec(text) ?? []
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}${fraction}${zone}`)
  if (name === undefined || Number.isNaN(atMs)) return undefined
  // A name with a date in it takes precedence, as it always has.
  if ((await resolved(client, text, signal)) !== undefined) return undefined
  const { root, path: below = [] } = (await resolved(client, name, signal)) ?? {}
  if (root === undefined || below.length > 0) return undefined
  const folder = await bucketAt(root, atMs, getBlock)
  if (folder !== undefined) return { name, root, folder, path }
  throw new CairnError('NOT_FOUND', `${safe(name)} has no versioning, and no backup state of that time`, {
    hint: `if it is a backup, list its states: cairn backup ls ${operand(name)}`
  })
}

async function resolved(client: Client, text: string, signal: AbortSignal): Promise<Meant | undefined> {
  try {
    return await client.meant(text, { signal })
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined
    throw error
  }
}
