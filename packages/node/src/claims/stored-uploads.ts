/**
 * Uploads of content that is already stored. They send no block, and give a pin a claimant that has never
 * been used. The id of its ref may have tombstones from a former pin whose records were dropped.
 */
import { randomBytes } from 'node:crypto'
import { UPLOAD_LIVE } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { background } from '../shell/background.ts'
import { claimTrees, type TreeClaimsDeps } from './tree-claims.ts'

const UPLOAD_ID_BYTES = 16

interface StoredTrees {
  /** The first must be complete, unless `isDamaged`. */
  readonly roots: readonly CID[]
  readonly replicas: number
  readonly isDamaged: boolean
}

/**
 * Claims the trees, and hands the claims over to a pin. Returns their id, or undefined if there are none.
 * @throws CairnError NO_PROVIDER, TOO_FEW_REPLICAS
 */
export async function uploadStored(shell: TreeClaimsDeps, trees: StoredTrees): Promise<string | undefined> {
  const id = randomBytes(UPLOAD_ID_BYTES).toString('hex')
  const roots = trees.roots.map(({ bytes }) => bytes)
  const terms = { kind: 'upload', id, sequence: UPLOAD_LIVE, live: true, replicas: trees.replicas } as const
  try {
    await claimTrees(shell, {
      ...terms,
      roots,
      except: [],
      logged: [],
      incomplete: trees.isDamaged ? roots : []
    })
  } catch (error) {
    await shell.uploads.finish(id)
    background(shell, shell.uploads.releaseFinished())
    throw error
  }
  return await shell.uploads.adopt(id)
}
