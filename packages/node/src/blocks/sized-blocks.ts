/** The distinct blocks of one tree with their sizes, for `status` and `whatif` to count their copies. */
import { isInlined, keyOf, walkObjects } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { FULL_DISK_ENTRIES_MAX, withScratchSet } from '../home/scratch.ts'
import type { Shell } from '../shell/shell.ts'
import { addNew, type FoundBlock, walkTrees, withSize } from './tree-walk.ts'

export type SizedBlocksDeps = Pick<Shell, 'home' | 'reads'>

/** Prefixes of entries in the scratch set. */
const [FOUND, VISITED] = ['01', '02']

interface Selection {
  /** For a bucket: selects the objects whose keys begin with it, without the bucket's index. */
  readonly prefix?: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** No leaf is read whose size is in its link. @throws CairnError BAD_DAG */
export function forEachSizedBlock(
  shell: SizedBlocksDeps,
  root: CID,
  selection: Selection,
  onBlock: (block: FoundBlock) => Promise<void>
): Promise<void> {
  return withScratchSet(
    shell.home.path,
    async (visited) => {
      const walk = { visited, prefix: VISITED, signal: selection.signal }
      for await (const top of selectedRoots(shell, root, selection)) {
        for await (const found of walkTrees(shell, [top], walk)) {
          for (const block of await addNew(visited, found, ({ cid }) => FOUND + keyOf(cid))) {
            if (block.decodeError !== undefined) throw block.decodeError
            await onBlock(await withSize(shell, block, walk))
          }
        }
      }
    },
    FULL_DISK_ENTRIES_MAX
  )
}

async function* selectedRoots(
  { reads }: SizedBlocksDeps,
  root: CID,
  { prefix, signal }: Selection
): AsyncGenerator<CID, void, void> {
  if (prefix === undefined) return yield root
  for await (const { cid } of walkObjects(root, (one) => reads.get(one, signal), { prefix })) {
    if (!isInlined(cid)) yield cid // an empty folder of a directory takes no block
  }
}
