/** Storage of a share link: its root states the terms, and a pin retains it. */
import type { LinkTerms } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { SHARED_MS } from '../encryption/link.ts'
import { toNodeInfo } from '../nodes/json.ts'
import type { UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import type { PutDependencies } from './importer.ts'
import { startPut } from './put.ts'

/** Longest lifetime of a link, ms: a hundred years. */
const LIFETIME_MS_MAX = 36_525 * 86_400_000

export interface LinkPin {
  name: string
  /** Whether to encrypt the name. */
  hide: boolean
  lifetimeMs: number | undefined
  signal: AbortSignal | undefined
}

/**
 * @param blocksOf yields the blocks that are not stored yet, the link's root last
 * @throws CairnError BAD_REQUEST for a lifetime that is not positive
 */
export async function pinLink(
  deps: PutDependencies,
  { lifetimeMs = SHARED_MS, ...label }: LinkPin,
  blocksOf: (terms: LinkTerms) => UploadBlocks
): Promise<{ cid: CID; untilMs: number }> {
  if (!(lifetimeMs > 0 && lifetimeMs <= LIFETIME_MS_MAX)) {
    throw new CairnError('BAD_REQUEST', 'the lifetime of a link must be above 0, and at most 100 years', {
      hint: 'give another, such as --expires 7d'
    })
  }
  const { nodes, pins } = deps
  const { signal } = label
  const { id, network } = toNodeInfo(await nodes.anyJson({ path: '/v1/node', signal }))
  const terms = { owner: network.owner ?? id, untilMs: Math.floor(Date.now() + lifetimeMs) } as LinkTerms
  /** A new pin claims the whole tree, including the existing blocks that are not sent. */
  const retainRoot = async ({ cid }: UploadRoot): Promise<void> => {
    if ((await pins.add(cid, { ...label, lifetimeMs })).owner === terms.owner) return
    await pins.rm(cid)
    throw new CairnError('UNREACHABLE', 'no link was created: another node took over meanwhile', {
      hint: 'try again'
    })
  }
  const { cid } = await startPut(deps, { blocks: blocksOf(terms), total: undefined }, { signal }, retainRoot)
  return { cid, untilMs: terms.untilMs }
}
