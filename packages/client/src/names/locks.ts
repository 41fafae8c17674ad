/** Client API for locked backup states, which exist only in a network of friends. */
import { parseCid } from '@cairn/blocks'
import type { PeerId } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Nodes } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import { nameDecryptor } from './encrypted-names.ts'

/** A state that the other machines retain, even if it is removed. */
export interface StateLock {
  owner: PeerId
  /** Whether the node has the owner's key, or this client has decrypted the title. */
  isOwn: boolean
  root: CID
  title: string
  /** The title as the nodes see it, if this client has decrypted it. */
  hiddenAs?: string
  bytes: number
  replicas: number
  /** Absent for the newest lock of a backup, which ends 14 days after the next one or a removal. */
  endsMs?: number
}

export interface StateLocks {
  /** The locks of all persons. Empty in other networks. */
  list(options?: Signalled): Promise<StateLock[]>
  /**
   * Ends the locks of the person who owns that machine. `refusedBy` names the online nodes that keep them.
   * @throws FORBIDDEN for one's own; NOT_FOUND
   */
  lift(node: string, options?: Signalled): Promise<{ states: number; refusedBy: string[] }>
}

export function createStateLocks(nodes: Nodes, secrets: readonly Uint8Array[]): StateLocks {
  const opened = async (json: StateLock): Promise<StateLock> => {
    const root = parseCid(`${json.root}`)
    const { name: title } = await nameDecryptor(secrets)({ kind: 'pin', name: json.title, root })
    return title === json.title
      ? { ...json, root }
      : { ...json, root, title, hiddenAs: json.title, isOwn: true }
  }
  return {
    async list({ signal } = {}) {
      const reply = await nodes.anyJson({ path: '/v1/locks', signal })
      return await Promise.all((reply as { locks: StateLock[] }).locks.map(opened))
    },
    async lift(node, { signal } = {}) {
      const path = `/v1/locks/${encodeURIComponent(node)}`
      return (await nodes.anyJson({ method: 'DELETE', path, signal })) as Awaited<
        ReturnType<StateLocks['lift']>
      >
    }
  }
}
