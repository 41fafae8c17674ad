/**
 * Copies of a name's list of fallbacks on the nodes that store the name. A record remembers only 16 earlier
 * roots, so without them nobody could find the fallbacks once their collector is lost.
 */
import {
  bestRef,
  bytes,
  FALLBACKS_MAX,
  hex,
  list,
  type NameState,
  onlineLearners,
  type PeerId,
  ROOT_BYTES_MAX,
  struct,
  varint
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { FallbackFiles } from '../home/fallback-files.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'

const STATES = list(struct({ root: bytes(ROOT_BYTES_MAX), sequence: varint }), FALLBACKS_MAX)
const READ = { subject: 'fallbacks', request: hex(32), response: STATES }
const WRITE = {
  subject: 'set fallbacks',
  request: struct({ id: hex(32), states: STATES }),
  response: NO_CONTENT
}

export function serveFallbackCopies(shell: QueryDeps, files: FallbackFiles): void {
  serveQuery(shell, READ, async (id) => [...(await files.get(id))])
  serveQuery(shell, WRITE, async ({ id, states }, from) => {
    // Among strangers only the owner's node may write, and only for a name that is stored here anyway.
    if (shell.claimer.shared || bestRef(shell.core.refs, id)?.owner === from)
      await files.set(id, valid(states))
    return {}
  })
}

export function learnersToAsk({ core }: QueryDeps, id: string): PeerId[] {
  return onlineLearners(core.refs.table, core.holders, id)
}

/** The lists of those nodes that answer. A stranger may list any root. */
export async function readCopies(shell: QueryDeps, id: string): Promise<Map<PeerId, NameState[]>> {
  const { answers } = await queryNodes(shell, READ, id, learnersToAsk(shell, id))
  return new Map([...answers].map(([peer, states]) => [peer, valid(states)]))
}

/** Returns the nodes that need not be sent this list again. */
export async function writeCopies(
  shell: QueryDeps,
  { id, states }: { id: string; states: readonly NameState[] },
  nodes: readonly PeerId[]
): Promise<PeerId[]> {
  const { silent } = await queryNodes(shell, WRITE, { id, states: [...states] }, nodes)
  return nodes.filter((peer) => !silent.includes(peer))
}

/** Copies the roots out of their message. A peer's bytes may be no CID. */
function valid(states: readonly NameState[]): NameState[] {
  return states.flatMap(({ root, sequence }) => {
    try {
      return { root: CID.decode(Uint8Array.from(root)).bytes, sequence }
    } catch {
      return []
    }
  })
}
