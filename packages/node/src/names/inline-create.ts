/**
 * Creation of a name with a small inlined tree. The blocks are stored under the name's own claims, which
 * takes one request and one pass of claims instead of three.
 */
import { dagBlocks, keyOf } from '@cairn/blocks'
import { type BlockKey, bestRef, CairnError, fromRefName, type PeerId, refId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Outcome } from '../api/node.ts'
import type { BroughtBlocks, RefRequest, RefUpdate } from '../api/refs.ts'
import { isLeaf, NOTHING } from '../blocks/dag.ts'
import { rootsOf } from '../claims/trees.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { Shell } from '../shell/shell.ts'

type InlineCreateDeps = Pick<Shell, 'id' | 'crypto' | 'core' | 'refs'>

/** @throws CairnError REF_STALE if the name exists, BAD_REQUEST for an incomplete tree */
export async function nameInline(
  shell: InlineCreateDeps,
  name: string,
  {
    request,
    by,
    brought
  }: { request: RefRequest; by: Pick<Claimer, 'id' | 'crypto'>; brought: BroughtBlocks }
): Promise<RefUpdate & { stored: Outcome }> {
  const { root } = request
  if (root === undefined || root === 'same') throw incomplete('it has no root')
  checkNone(shell, name, by.id)
  const trees = await completeTrees(root, request, brought)
  let stored: Outcome | undefined
  const onStored = (outcome: Outcome): void => {
    stored = outcome
  }
  const added = { root, trees, blocks: brought.blocks, ack: brought.ack ?? 'all', onStored }
  const set = await shell.refs.set(name, { ...request, settle: true, ifSequence: 0 }, by, { added })
  // Another node created the same name with the same content concurrently, and stored it.
  if (stored === undefined) throw new CairnError('REF_STALE', `${fromRefName(name)} was created concurrently`)
  return { ...set, stored }
}

/**
 * Refuses early if the name is known to exist, also under this node's own key, as older versions created
 * names.
 */
function checkNone({ id, core, crypto }: InlineCreateDeps, name: string, owner: PeerId): void {
  for (const one of new Set([id, owner])) {
    if (bestRef(core.refs, refId({ owner: one, name }, crypto.sha256))?.root === undefined) continue
    throw new CairnError('REF_STALE', `${fromRefName(name)} already exists`)
  }
}

/** The roots that the name will retain. Checks that each tree is complete. */
async function completeTrees(
  root: CID,
  { metadata = {} }: RefRequest,
  { blocks }: BroughtBlocks
): Promise<CID[]> {
  const known = new Map<BlockKey, Uint8Array>(blocks.map(({ cid, bytes }) => [keyOf(cid), bytes]))
  const get = async (cid: CID): Promise<Uint8Array> => {
    const bytes = known.get(keyOf(cid))
    if (bytes === undefined) throw incomplete(`${cid} is missing`)
    return isLeaf(cid) ? NOTHING : bytes
  }
  const entries = Object.entries(metadata).map(([key, value]) => ({ key, value }))
  const trees = rootsOf({ root: root.bytes, history: [], keep: 1, metadata: entries })
  for (const tree of trees) for await (const _ of dagBlocks(tree, get)); // `get` throws for what is missing
  return trees
}

function incomplete(why: string): CairnError {
  return new CairnError('BAD_REQUEST', `the content sent with the name is incomplete: ${why}`, {
    hint: 'send the blocks as an upload, and then set the name'
  })
}
