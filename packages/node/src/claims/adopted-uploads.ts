/** Lookup of the uploads on whose claims pins rely (`refs/rules/inherited-uploads.ts` in the core). */
import { knowEveryPin, uploadsInUse } from '@cairn/core'
import { type AllPeersDeps, allPeers, knowsAllPeers } from '../health/all-peers.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import { offlineNodes } from '../shell/node-list.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type AdoptedUploadsDeps = AllPeersDeps & RefAccessDeps & Pick<Shell, 'claimer'>

/** Returns their ids. Undefined while a node that may have a pin is offline or does not answer. */
export async function listAdoptedUploads(shell: AdoptedUploadsDeps): Promise<Set<string> | undefined> {
  const isClosed = knowsAllPeers(shell)
  const others = isClosed
    ? allPeers(shell)
    : { online: onlineNodes(shell).filter((id) => id !== shell.id), offline: offlineNodes(shell) }
  const peers = { ...others, isClosed }
  if (!knowEveryPin(peers.online, peers)) return undefined // no listing could be complete
  const { records, responders } = await shell.refs.records(shell.claimer.id)
  return knowEveryPin(responders, peers) ? uploadsInUse(records, shell.claimer.id) : undefined
}
