/**
 * Copies of a name's list of fallbacks on other nodes. A record remembers only 16 earlier roots, so without
 * them nobody could find the fallbacks once their collector is lost. They are written to the nodes that store
 * the name. By the time they are needed, other nodes may store it, so a private network searches all nodes.
 */
import {
  bestRef,
  bytes,
  FALLBACKS_MAX,
  hex,
  isPeerOnline,
  list,
  type NameState,
  onlineLearners,
  type PeerId,
  REFS_MAX,
  ROOT_BYTES_MAX,
  struct,
  varint
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import { type FallbackFiles, isSameList } from '../home/fallback-files.ts'
import {
  NO_CONTENT,
  onlineNodes,
  privatePeers,
  type QueryDeps,
  queryNodes,
  serveQuery
} from '../shell/queries.ts'

/** So much of an id lets all names fit into one message. A false match costs one request. */
const PREFIX_BYTES = 4

const STATES = list(struct({ root: bytes(ROOT_BYTES_MAX), sequence: varint }), FALLBACKS_MAX)
const INDEX = { subject: 'fallback names', request: NO_CONTENT, response: list(hex(PREFIX_BYTES), REFS_MAX) }
const READ = { subject: 'fallbacks', request: hex(32), response: STATES }
const WRITE = {
  subject: 'set fallbacks',
  request: struct({ id: hex(32), states: STATES }),
  response: NO_CONTENT
}

/** The lists that other nodes are known to have. */
export type Copies = Map<PeerId, readonly NameState[]>

export interface FallbackCopies {
  serve(): void
  /** `isComplete`: every node has answered. A stranger may list any root. */
  read(id: string, options?: { fresh: boolean }): Promise<{ copies: Copies; isComplete: boolean }>
  /**
   * The lists of these names on this node and on the others of a private network. Elsewhere only the
   * `signers`, which own the names, are asked. A name without any list is left out.
   */
  readAll(ids: readonly string[], signers: readonly PeerId[]): Promise<Map<string, NameState[]>>
  /** Sends a list to the name's nodes and to those with an older copy, and updates `copies`. */
  write(id: string, states: readonly NameState[], copies: Copies): Promise<void>
}

export function createFallbackCopies(shell: QueryDeps, files: FallbackFiles): FallbackCopies {
  /** The names for which each peer has a list. Only a change of placement gives a name another collector. */
  let index: { version: number; prefixes: Map<PeerId, ReadonlySet<string>> } | undefined

  const nodesToRead = async (id: string, fresh: boolean) => {
    const { claimer, core } = shell
    if (!claimer.shared) return { nodes: learnersOf(shell, id), isComplete: true }
    const { version } = core.holders
    if (fresh || index?.version !== version) index = { version, prefixes: new Map() }
    const { prefixes } = index
    const unknown = privatePeers(shell).filter((peer) => !prefixes.has(peer))
    const { answers, silent } = await queryNodes(shell, INDEX, {}, unknown)
    for (const peer of unknown) if (!silent.includes(peer)) prefixes.set(peer, new Set(answers.get(peer)))
    const nodes = [...prefixes].flatMap(([peer, names]) => (names.has(prefixOf(id)) ? peer : []))
    return { nodes, isComplete: silent.length === 0 }
  }
  return {
    serve: () => serve(shell, files),
    async read(id, { fresh } = { fresh: false }) {
      const { nodes, isComplete } = await nodesToRead(id, fresh)
      const { answers, silent } = await queryNodes(shell, READ, id, nodes)
      const copies = new Map([...answers].map(([peer, states]) => [peer, valid(states)]))
      return { copies, isComplete: isComplete && silent.length === 0 }
    },
    readAll: (ids, signers) => readAll(shell, files, { ids, signers }),
    async write(id, states, copies) {
      const { holders } = shell.core
      const outdated = [...new Set([...learnersOf(shell, id), ...copies.keys()])].filter((peer) => {
        const copy = copies.get(peer)
        return isPeerOnline(holders, peer) && (copy === undefined || !isSameList(copy, states))
      })
      const { silent } = await queryNodes(shell, WRITE, { id, states: [...states] }, outdated)
      for (const peer of outdated) if (!silent.includes(peer)) copies.set(peer, states)
    }
  }
}

async function readAll(
  shell: QueryDeps,
  files: FallbackFiles,
  { ids, signers }: { ids: readonly string[]; signers: readonly PeerId[] }
): Promise<Map<string, NameState[]>> {
  const lists = new Map<string, NameState[]>()
  if (ids.length === 0) return lists
  const { shared } = shell.claimer
  let peers = onlineNodes(shell).filter((peer) => peer !== shell.id && (shared || signers.includes(peer)))
  const index = shared ? await queryNodes(shell, INDEX, {}, peers) : undefined
  const prefixes = new Map([...(index?.answers ?? [])].map(([peer, names]) => [peer, new Set(names)]))
  for (const id of ids) {
    const nodes = peers.filter((peer) => !shared || prefixes.get(peer)?.has(prefixOf(id)))
    const states = [...(await files.get(id))]
    if (nodes.length > 0) {
      const { answers, silent } = await queryNodes(shell, READ, id, nodes)
      states.push(...[...answers.values()].flatMap(valid))
      peers = peers.filter((peer) => !silent.includes(peer))
    }
    if (states.length > 0) lists.set(id, states)
  }
  return lists
}

function serve(shell: QueryDeps, files: FallbackFiles): void {
  const { shared } = shell.claimer
  if (shared) serveQuery(shell, INDEX, async () => (await files.ids()).slice(0, REFS_MAX).map(prefixOf))
  serveQuery(shell, READ, async (id) => [...(await files.get(id))])
  serveQuery(shell, WRITE, async ({ id, states }, from) => {
    // Among strangers only the owner's node may write, and only for a name that is stored here anyway.
    if (shared || bestRef(shell.core.refs, id)?.owner === from) await files.set(id, valid(states))
    return {}
  })
}

function prefixOf(id: string): string {
  return id.slice(0, 2 * PREFIX_BYTES)
}

function learnersOf({ core }: QueryDeps, id: string): PeerId[] {
  return onlineLearners(core.refs.table, core.holders, id)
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
