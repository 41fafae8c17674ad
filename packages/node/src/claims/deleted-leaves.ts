/**
 * The data of files that only a name's fallbacks still have, because they were deleted. It is freed at once,
 * so that deleting works while nodes are offline or full. The few blocks above it stay, so a fallback can
 * always be walked. The data of a replaced file stays too: its successor may have a single copy.
 */
import { canName, droppedFiles, keyOf, openPart } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { isLeaf } from '../blocks/dag.ts'
import { addNew } from '../blocks/tree-walk.ts'
import { BATCH_KEYS } from '../home/claim-journal.ts'
import { withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'
import { sharedBlocks } from './tree-diff.ts'
import { blocksBelow } from './trees.ts'

export type DeletedLeavesDeps = Pick<Shell, 'reads' | 'secrets'>

/**
 * Passes the leaves to `release` in batches. The latest state may have some of them at other paths.
 * @throws CairnError WRONG_SECRET for an encrypted bucket whose key this node lacks; NO_PROVIDER
 */
export async function releaseDeletedLeaves(
  shell: DeletedLeavesDeps,
  states: { home: string; earlier: readonly CID[]; latest: CID },
  release: (leaves: readonly BlockKey[]) => Promise<void>
): Promise<void> {
  const secrets = await shell.secrets()
  const getStored = (cid: CID) => shell.reads.get(cid)
  const getBlock = async (cid: CID): Promise<Uint8Array> => {
    const bytes = new Uint8Array(await getStored(cid))
    return (await openPart(secrets, cid, bytes))?.bytes ?? bytes
  }
  const shared = await sharedBlocks(getStored, states.earlier, [states.latest])
  async function* leavesOf(kind: 'deleted' | 'replaced'): AsyncGenerator<BlockKey[], void> {
    const batch: BlockKey[] = []
    for await (const file of droppedFiles(states, { getBlock, isShared: shared.has })) {
      if (file.isDeleted !== (kind === 'deleted')) continue
      for await (const cid of blocksBelow(shell, file.cid, shared)) {
        if (isLeaf(cid) && canName(cid) && batch.push(keyOf(cid)) === BATCH_KEYS) yield batch.splice(0)
      }
    }
    if (batch.length > 0) yield batch
  }
  // A deleted file may share leaves with a replaced one, so those are listed first.
  await withScratchSet(states.home, async (seen) => {
    for await (const leaves of leavesOf('replaced')) await addNew(seen, leaves, String)
    for await (const leaves of leavesOf('deleted')) {
      const unseen = await addNew(seen, leaves, String)
      if (unseen.length > 0) await release(unseen)
    }
  })
}
