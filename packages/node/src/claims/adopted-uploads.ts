/** Lookup of the uploads on whose claims pins rely (`refs/rules/inherited-uploads.ts` in the core). */
import { knowEveryPin, type RefRecord, uploadsInUse } from '@cairn/core'
import { type AllPeersDeps, allPeers, knowsAllPeers } from '../health/all-peers.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import { offlineNodes } from '../shell/node-list.ts'
import { onlineNodes } from '../shell/queries.ts'
import { CURRENT_KEYS, PAGE_RECORDS } from '../shell/ref-pages.ts'
import type { Shell } from '../shell/shell.ts'

type AdoptedUploadsDeps = AllPeersDeps & RefAccessDeps & Pick<Shell, 'claimer'>

/**
 * Returns those of these uploads that a pin or its proposal relies on. Undefined while a node that may have
 * a pin is offline or does not answer.
 */
export async function findAdoptedUploads(
  shell: AdoptedUploadsDeps,
  ids: readonly string[]
): Promise<Set<string> | undefined> {
  const isClosed = knowsAllPeers(shell)
  const others = isClosed
    ? allPeers(shell)
    : { online: onlineNodes(shell).filter((id) => id !== shell.id), offline: offlineNodes(shell) }
  const peers = { ...others, isClosed }
  if (!knowEveryPin(peers.online, peers)) return undefined // no listing could be complete
  const owner = shell.claimer.id
  const unseen = new Set(ids)
  const adopted = new Set<string>()
  const addUsedBy = (records: readonly RefRecord[]): void => {
    for (const id of uploadsInUse(records, owner)) if (unseen.delete(id)) adopted.add(id)
  }
  // An undecided proposal may still be committed. It never leaves memory, and no page has it.
  for (const { entry } of shell.core.refs.table.stored.values())
    addUsedBy(entry.rivals.map(({ record }) => record))
  let after: string | undefined
  do {
    const page = await shell.refs.recordPage(owner, { keys: CURRENT_KEYS, after, limit: PAGE_RECORDS })
    if (!knowEveryPin(page.responders, peers)) return undefined
    addUsedBy(page.records)
    after = page.next
  } while (after !== undefined && unseen.size > 0)
  return adopted
}
