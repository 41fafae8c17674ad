/**
 * `cairn rm NAME/PATH`: remove one object or a whole folder from a name. This is an ordinary update, so the
 * data stays for as long as the name retains earlier states.
 */
import type { Bucket, Client, Meant } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand, plural, safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

/** Objects removed concurrently, so that they share commits. */
const TOGETHER = 64

export type MeantByName = Meant & { ref: NonNullable<Meant['ref']> }

/** @param what the argument as typed */
export async function removeObjects(
  { out, signal }: Session,
  client: Client,
  { what, ref, path, key: typed }: { what: string } & Pick<MeantByName, 'ref' | 'path' | 'key'>
): Promise<{ removed: string; name: string; objects: number }> {
  const called = what
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .slice(0, -path.length)
    .join('/')
  if (/@\d+$/.test(called)) {
    throw new CairnError(
      'BAD_REQUEST',
      `${safe(called)} is an earlier state of ${safe(ref.name)} and is read-only`,
      {
        hint: `to remove it from the current state: cairn rm ${operand(`${ref.name}/${path.join('/')}`)}`
      }
    )
  }
  const bucket = client.bucket(ref.hiddenAs ?? ref.name)
  for (const key of new Set([typed ?? path.join('/'), path.join('/')])) {
    // Some S3 clients store an empty folder marker. It is removed with the folder's contents.
    if (!key.endsWith('/') && (await bucket.info(key, { signal })) !== undefined) {
      await remove(bucket, [key], signal)
      return { removed: key, name: ref.name, objects: 1 }
    }
    const folder = key.endsWith('/') ? key : `${key}/`
    let objects = 0
    let next: string[] = []
    for await (const object of bucket.list({ prefix: folder, signal })) {
      next.push(object.key)
      if (next.length < TOGETHER) continue
      await remove(bucket, next, signal)
      objects += next.length
      next = []
      out.live.show(() => `removing: ${plural(objects, 'file')}`)
    }
    await remove(bucket, next, signal)
    objects += next.length
    if (objects > 0) return { removed: folder, name: ref.name, objects }
  }
  throw new CairnError('NOT_FOUND', `${safe(ref.name)} does not contain ${safe(path.join('/'))}`, {
    hint: `list its contents: cairn ls ${operand(ref.name)}`
  })
}

async function remove(bucket: Bucket, keys: readonly string[], signal: AbortSignal): Promise<void> {
  await Promise.all(keys.map((key) => bucket.rm(key, { signal })))
  const [first] = keys
  if (first === undefined || (await bucket.info(first, { signal })) === undefined) return
  throw new CairnError(
    'UNAUTHORIZED',
    `${first} was not removed: the name belongs to a key, not to the network`,
    {
      hint: 'replace the whole name instead: cairn put DIR --name NAME'
    }
  )
}
