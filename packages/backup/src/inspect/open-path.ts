/** Read access to a stored file or folder, for `cairn cat` and `cairn ls`. */
import type { GetBlock } from '@cairn/blocks'
import type { Context } from '../api/context.ts'
import { resolveSource } from '../restore/source.ts'
import { warnOfState } from '../restore/state-warnings.ts'
import { blocksOf, type Found, find, withRoot } from '../states/dag.ts'

export interface OpenedPath extends Found {
  /** The name or CID with its path, also if a link was given. */
  what: string
  /** Decrypts, and fails with DATA_LOST for a block that is known to be lost. */
  getBlock: GetBlock
  /** For after the content has been written: warns if its state is incomplete, or not the latest. */
  warnOfState(): Promise<void>
}

/** @param text a name, a state or a CID, each with a path, or a share link */
export async function openPath(context: Context, text: string): Promise<OpenedPath> {
  const { signal } = context
  const { client, what } = await resolveSource(context, text)
  const found = await find(what, client, signal)
  const getBlock = withRoot(found.cid, blocksOf(client, signal, what))
  return { ...found, what, getBlock, warnOfState: () => warnOfState(context, text) }
}
