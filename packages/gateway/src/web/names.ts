/** Name resolution for the file gateway. */
import { CairnError, fromRefName, type PeerId } from '@cairn/core'
import { replacedMsOf } from '@cairn/node'
import { isHidden } from '@cairn/node/routes'
import type { CID } from 'multiformats/cid'
import { HttpError } from './http-error.ts'
import type { Site } from './request.ts'

/**
 * Resolves by a quorum read. Without a quorum it uses the last root that this node knows, so reads continue.
 */
export async function rootOf(
  { refs, network, id }: Pick<Site, 'refs' | 'network' | 'id'>,
  { name, owner }: { name: string; owner: PeerId | undefined }
): Promise<{ cid: CID; replacedMs: number }> {
  const owners = owner === undefined ? [network.owner ?? id, ...(network.siblings ?? [])] : [owner]
  for (const ref of isHidden(name) ? [] : owners.map((one) => ({ owner: one, name }))) {
    const found = await refs.get(ref, { latest: true }).catch((error: unknown) => {
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return refs.get(ref)
      throw error
    })
    if (found?.root !== undefined && !found.expired)
      return { cid: found.root, replacedMs: replacedMsOf(found.metadata) }
  }
  throw new HttpError(404, `there is no name ${fromRefName(name)}`)
}
