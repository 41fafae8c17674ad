/** Removal of a pin, whose label may be stored encrypted. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Nodes } from '../nodes/nodes.ts'

interface PinRemoval {
  name: string | undefined
  all: boolean
  /** Undefined if the client has no secret. */
  encrypt(root: CID, name: string): Promise<string | undefined>
}

export async function removePin(nodes: Nodes, root: CID, { name, all, encrypt }: PinRemoval): Promise<void> {
  const remove = (label: string | undefined): Promise<void> => {
    const query = new URLSearchParams({
      ...(label === undefined ? {} : { name: label }),
      ...(all ? { all: '' } : {})
    })
    return deleteOnAnyNode(nodes, `/v1/pins/${root}${query.size === 0 ? '' : `?${query}`}`)
  }
  try {
    await remove(name)
  } catch (error) {
    const encryptedLabel = name ? await encrypt(root, name) : undefined
    if (encryptedLabel === undefined || !CairnError.is(error, 'NOT_FOUND')) throw error
    await remove(encryptedLabel)
  }
}

async function deleteOnAnyNode(nodes: Nodes, path: string): Promise<void> {
  try {
    await nodes.anyJson({ method: 'DELETE', path })
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND') || nodes.all.length === 1) throw error
    await deleteOnEachNode(nodes, path)
  }
}

/** Asks each node in turn: in an open network a pin is removed by the node that made it. */
async function deleteOnEachNode(nodes: Nodes, path: string): Promise<void> {
  let failure: unknown
  for (const node of nodes.ranked()) {
    try {
      await nodes.json(node, { method: 'DELETE', path })
      return
    } catch (error) {
      if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'UNREACHABLE')) throw error
      // An unreachable node may have the pin, so its error takes precedence over NOT_FOUND.
      if (failure === undefined || CairnError.is(error, 'UNREACHABLE')) failure = error
    }
  }
  throw failure
}
