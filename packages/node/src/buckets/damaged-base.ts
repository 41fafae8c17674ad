/**
 * Reads of a damaged directory as a bucket. Its files have no entries in which a recovery could record their
 * loss, so each read finds that out by itself.
 */
import { type BucketSnapshot, type GetBlock, getObject, isInlined, pageOf } from '@cairn/blocks'
import { CairnError, facetsOf, fromRefName } from '@cairn/core'
import { isLost } from '../blocks/lost-blocks.ts'
import { type LossScanDeps, withLossScan } from '../names/loss-scan.ts'
import type { BucketRef, BucketTree } from './trees.ts'

type DamagedBaseDeps = LossScanDeps

export function withLossChecks(shell: DamagedBaseDeps, ref: BucketRef, tree: BucketTree): BucketSnapshot {
  if (!tree.isOverBase || !facetsOf(ref.metadata).isDamaged) return tree
  const getBlock: GetBlock = (cid) =>
    tree.getBlock(cid).catch(async (cause: unknown) => {
      if (!(await isLost(shell, cid, cause))) throw cause
      throw new CairnError('DATA_LOST', `a part of ${fromRefName(ref.name)} was lost with its nodes`, {
        hint: 'put the directory again',
        cause
      })
    })
  return {
    page: (options) => pageOf(tree.root, getBlock, options),
    async get(key) {
      const object = await getObject(tree.root, key, getBlock)
      if (object === undefined || isInlined(object.cid)) return object
      return await withLossScan(shell, {}, async (scan) => {
        await scan.add([object.cid])
        return scan.count() > 0 ? { ...object, lost: true } : object
      })
    }
  }
}
