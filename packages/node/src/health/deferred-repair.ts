/** The nodes that defer repair to keep space for new data. No ETA holds while there are any. */
import { bool, isDeferringRepair, type PeerId } from '@cairn/core'
import { NO_CONTENT, onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'

const DEFERS_REPAIR = { subject: 'defers-repair', request: NO_CONTENT, response: bool }

export function serveDeferredRepair(shell: QueryDeps): void {
  serveQuery(shell, DEFERS_REPAIR, () => isDeferringRepair(shell.core))
}

/** @param silent nodes that have not answered the last query, and are not waited for again */
export async function nodesDeferringRepair(shell: QueryDeps, silent: readonly PeerId[]): Promise<PeerId[]> {
  const peers = onlineNodes(shell).filter((id) => id !== shell.id && !silent.includes(id))
  const { answers } = await queryNodes(shell, DEFERS_REPAIR, {}, peers)
  const others = peers.filter((id) => answers.get(id))
  return isDeferringRepair(shell.core) ? [shell.id, ...others] : others
}
