/**
 * Replication of the gone set in a private network. A node exchanges the parts that differ with each peer
 * that comes online, and with all peers after its own set has grown. At rest it sends nothing.
 */
import {
  archivePeers,
  CairnError,
  decode,
  encode,
  type GoneSet,
  goneSetCodec,
  hex,
  list,
  optional,
  type PeerId,
  struct
} from '@cairn/core'
import { GONE_DIGEST_BYTES } from '../home/gone-files.ts'
import { background } from '../shell/background.ts'
import { callNodes, type RpcQuery, serveQuery } from '../shell/queries.ts'
import type { RefsState } from './ref-state.ts'

/** Peers per turn, so that a large network costs a node no more than a small one. */
const PEERS_MAX = 8
/** The first and the longest pause after an exchange that has failed, ms. */
const RETRY_MS = 1_000
const RETRY_MS_MAX = 60_000
const PARTS_MAX = 256

const digest = hex(GONE_DIGEST_BYTES)
/** The response is absent if the digests of the whole sets are equal. */
const DIGESTS = {
  subject: 'gone-digests',
  request: digest,
  response: optional(list(struct({ name: hex(1), digest }), PARTS_MAX))
}
const PART = {
  subject: 'gone-part',
  request: struct({ name: hex(1), part: goneSetCodec }),
  response: goneSetCodec
}

interface PeerState {
  /** The digest of a set that the peer has, or has a superset of. */
  readonly digest: string | undefined
  readonly notBeforeMs: number
  readonly backoffMs: number
}

export interface GoneSync {
  /** Starts the exchanges that are due. */
  tend(): void
  /**
   * Tries the peers that have just come online. Without their bits, a listing would have the pins that they
   * have dropped. Undefined if there are none.
   */
  catchUp(): Promise<void> | undefined
  /** See `NodeRefs.learnDroppedPins`. */
  exchangeWithAll(): Promise<void>
}

/** The core learns of bits only once they are durable, because it then deletes the removals. */
export async function storeGone({ shell, files }: RefsState, added: GoneSet): Promise<void> {
  await files.gone.add(added)
  shell.dispatch({ type: 'ref-gone', added })
}

export function createGoneSync(state: RefsState): GoneSync {
  const { shell, files } = state
  const { gone } = files
  if (!shell.claimer.shared)
    return { tend: () => undefined, catchUp: () => undefined, exchangeWithAll: async () => undefined }
  const peers = new Map<PeerId, PeerState>()
  let isRunning = false

  serveQuery(shell, DIGESTS, (theirs) =>
    theirs === gone.digest() ? undefined : [...gone.digests()].map(([name, digest]) => ({ name, digest }))
  )
  serveQuery(shell, PART, async ({ name, part }) => {
    await storeGone(state, part)
    return gone.part(name)
  })

  const visit = async (due: readonly PeerId[]): Promise<void> => {
    const digest = gone.digest()
    const { answers } = await callNodes(shell, DIGESTS, due, (peer) => exchange(state, peer))
    for (const peer of due) {
      const isDone = answers.has(peer)
      const backoffMs = isDone ? 0 : Math.min(2 * (peers.get(peer)?.backoffMs ?? 0) || RETRY_MS, RETRY_MS_MAX)
      peers.delete(peer) // to the end of the queue
      peers.set(peer, {
        digest: isDone ? digest : undefined,
        notBeforeMs: performance.now() + backoffMs,
        backoffMs
      })
    }
  }
  const newPeers = (): PeerId[] => {
    const online = new Set(archivePeers(shell.core))
    for (const peer of peers.keys()) if (!online.has(peer)) peers.delete(peer)
    return [...online.difference(peers)]
  }
  return {
    tend() {
      const added = newPeers()
      const outdated = [...peers].flatMap(([peer, { digest, notBeforeMs }]) =>
        digest !== gone.digest() && performance.now() >= notBeforeMs ? peer : []
      )
      const due = [...added, ...outdated].slice(0, PEERS_MAX)
      if (isRunning || due.length === 0) return
      isRunning = true
      background(
        shell,
        visit(due).finally(() => {
          isRunning = false
        })
      )
    },
    catchUp() {
      const added = files.archive.isEmpty() ? [] : newPeers()
      return added.length === 0 ? undefined : visit(added)
    },
    async exchangeWithAll() {
      const { silent } = await callNodes(shell, DIGESTS, archivePeers(shell.core), (peer) =>
        exchange(state, peer)
      )
      const [peer] = silent
      if (peer !== undefined)
        throw new CairnError('UNREACHABLE', `${shell.nameOf(peer)} has not listed its dropped pins`)
      await shell.eventsProcessed()
    }
  }
}

async function exchange(state: RefsState, peer: PeerId): Promise<true> {
  const { shell } = state
  const { gone } = state.files
  const call = async <Request, Response>(query: RpcQuery<Request, Response>, request: Request) => {
    const answer = await shell.transport.ask(peer, query.subject, encode(query.request, request))
    if (answer === undefined) throw new CairnError('UNREACHABLE', `${shell.nameOf(peer)} is still starting`)
    shell.usable()
    return decode(query.response, answer)
  }
  const listed = await call(DIGESTS, gone.digest())
  if (listed === undefined) return true
  const theirs = new Map(listed.map(({ name, digest }) => [name, digest]))
  for (const name of new Set([...theirs.keys(), ...gone.digests().keys()])) {
    if (theirs.get(name) !== gone.digests().get(name))
      await storeGone(state, await call(PART, { name, part: gone.part(name) }))
  }
  return true
}
