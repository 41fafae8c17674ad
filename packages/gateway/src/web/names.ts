/** Name resolution and object updates for the file gateway. */
import { CairnError, fromRefName, type PeerId } from '@cairn/core'
import type { Change } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { isHidden } from '../s3/shared-snapshot.ts'
import { HttpError } from './http-error.ts'
import type { Site } from './request.ts'

/**
 * Resolves by a quorum read. Without a quorum it uses the last root that this node knows, so reads continue.
 */
export async function rootOf(
  { refs, network, id }: Pick<Site, 'refs' | 'network' | 'id'>,
  { name, owner }: { name: string; owner: PeerId | undefined }
): Promise<CID> {
  const owners = owner === undefined ? [network.owner ?? id, ...(network.siblings ?? [])] : [owner]
  for (const ref of isHidden(name) ? [] : owners.map((one) => ({ owner: one, name }))) {
    const found = await refs.get(ref, { latest: true }).catch((error: unknown) => {
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return refs.get(ref)
      throw error
    })
    if (found?.root !== undefined) return found.root
  }
  throw new HttpError(404, `there is no name ${fromRefName(name)}`)
}

/** @throws CairnError FORBIDDEN */
export function checkOpen(name: string): void {
  if (isHidden(name))
    throw new CairnError('FORBIDDEN', `the name ${fromRefName(name)} is reserved`, {
      hint: 'choose another name'
    })
}

/** Updates an object below a name, and creates the name if necessary. */
export async function changeNamed(
  { buckets }: Pick<Site, 'buckets'>,
  name: string,
  change: Change
): Promise<void> {
  checkOpen(name)
  const bucket = fromRefName(name)
  try {
    await buckets.change(bucket, [change])
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND') || change.object === undefined) throw error
    await buckets.create(bucket)
    await buckets.change(bucket, [change])
  }
}
