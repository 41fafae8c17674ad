/**
 * `cairn rm NAME/PATH`: one object of what a name keeps, or a folder with all that is in it. The name moves
 * on, as with every other change, so that what it kept before is there as long as it keeps earlier states.
 */
import type { Bucket, Client, Meant } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand, plural, safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

/** Objects removed at a time: they share votes. */
const TOGETHER = 64

export type MeantByName = Meant & { ref: NonNullable<Meant['ref']> }

/** @param what as it was typed */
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
    throw new CairnError('BAD_REQUEST', `${safe(called)} is what ${safe(ref.name)} was, and stays so`, {
      hint: `of what it is now: cairn rm ${operand(`${ref.name}/${path.join('/')}`)}`
    })
  }
  const bucket = client.bucket(ref.hiddenAs ?? ref.name)
  for (const key of new Set([typed ?? path.join('/'), path.join('/')])) {
    // some S3 clients keep an empty object that is called like the folder: that goes with the rest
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
  throw new CairnError('NOT_FOUND', `${safe(ref.name)} holds no ${safe(path.join('/'))}`, {
    hint: `list what there is: cairn ls ${operand(ref.name)}`
  })
}

async function remove(bucket: Bucket, keys: readonly string[], signal: AbortSignal): Promise<void> {
  await Promise.all(keys.map((key) => bucket.rm(key, { signal })))
  const [first] = keys
  if (first === undefined || (await bucket.info(first, { signal })) === undefined) return
  throw new CairnError(
    'UNAUTHORIZED',
    `the name belongs to a key, not to the network: ${first} is still there`,
    {
      hint: 'put what is to stay under the name: cairn put DIR --name NAME'
    }
  )
}
