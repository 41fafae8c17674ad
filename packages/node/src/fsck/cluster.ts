/** The nodes under check. A node that fails a request is not queried again, and the check is incomplete. */
import {
  type BlockKey,
  type Change,
  decode,
  encode,
  mergeClaims,
  type PeerId,
  type Register,
  SLOTS
} from '@cairn/core'
import { changeOf, type ReadDeps, readPeerClaim } from '../blocks/claim-versions.ts'
import { type AllPeersDeps, allPeers } from '../health/all-peers.ts'
import { ALL_KEYS, type ListedPage, listRecords } from '../names/record-listing.ts'
import { ownKeyIds, sharesClaims } from '../shell/own-keys.ts'
import { type ClusterProgress, callNodes, type QueryDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import {
  type Cursor,
  type FsckQuery,
  LOOK_UP,
  PROOF,
  RELEASE,
  type RpcDeps,
  SCAN,
  SCAN_OWNED
} from './rpc.ts'

export type ClusterDeps = QueryDeps & RpcDeps & AllPeersDeps & ReadDeps & Pick<Shell, 'refs'>

/** Time that a node may spend reading its index for one response, ms. */
const READ_MS = 30_000

export interface StoredBlock {
  key: BlockKey
  held: boolean
  claims: readonly Register[]
}

export interface Cluster {
  /** Why the check lacks some node's part, one sentence each. Includes nodes that have joined meanwhile. */
  gaps(): string[]
  /** The records of all names, including removed ones. Among friends, only those of this node's user. */
  listNames(signal: AbortSignal): AsyncGenerator<ListedPage, void>
  /** Each replica on each node. */
  scan(): AsyncGenerator<StoredBlock[], void>
  lookUp(keys: readonly BlockKey[]): Promise<Map<BlockKey, StoredBlock>>
  /** The verified change that has made a claim. Undefined if no node has its proof. */
  changeBehind(key: BlockKey, claimant: string): Promise<Change | undefined>
  /** Has the user's nodes finish their releases. Returns the claimants that are still in use. */
  release(waitMs: number): Promise<ClusterProgress & { inUse: Set<string> }>
}

export function clusterOf(shell: ClusterDeps): Cluster {
  const members = new Set([shell.id, ...allPeers(shell).online])
  const answering = new Set(members)
  const unresponsive: PeerId[] = []
  const gaps = new Map<PeerId, string>()
  /** Why the latest objects of some buckets were missing from a listing. */
  const unreadLogs = new Set<string>()
  const addGap = (peer: PeerId, why: string): void => {
    if (!gaps.has(peer)) gaps.set(peer, `${shell.nameOf(peer)} ${why}`)
  }
  const toAll = <Q>(request: Q) => new Map([...answering].map((peer) => [peer, request]))
  /** Sends each node its own request. */
  const query = async <Q, R>(rpc: FsckQuery<Q, R>, requests: Map<PeerId, Q>, workMs = READ_MS) => {
    const peers = [...requests.keys()].filter((peer) => peer !== shell.id)
    const [{ answers, silent }, own] = await Promise.all([
      callNodes(shell, { ...rpc, workMs }, peers, async (peer) => {
        const answer = await shell.transport.ask(
          peer,
          rpc.subject,
          encode(rpc.request, requests.get(peer) as Q)
        )
        return answer && decode(rpc.response, answer)
      }),
      requests.has(shell.id) ? rpc.serve(shell, requests.get(shell.id) as Q) : undefined
    ])
    unresponsive.push(...silent)
    for (const peer of peers.filter((one) => !answers.has(one))) {
      addGap(peer, silent.includes(peer) ? 'did not answer' : 'is still starting')
      answering.delete(peer)
    }
    return own === undefined ? answers : answers.set(shell.id, own)
  }
  const owners = ownKeyIds(shell)
  const nextPages = (cursors: Map<PeerId, Cursor>) =>
    shell.claimer.shared
      ? query(SCAN, cursors)
      : query(SCAN_OWNED, new Map([...cursors].map(([peer, from]) => [peer, { from, owners }])))
  const releaseRound = (request: { waitMs: number; isLast: boolean }) => {
    const requests = [...toAll(request)].filter(([peer]) => sharesClaims(shell, peer))
    return query(RELEASE, new Map(requests), request.waitMs)
  }
  return {
    gaps() {
      const { online, offline } = allPeers(shell)
      for (const peer of offline) addGap(peer, 'is offline')
      for (const peer of online) if (!members.has(peer)) addGap(peer, 'came online during the check')
      return [...gaps.values(), ...unreadLogs]
    },
    async *listNames(signal) {
      const expected = [...members].filter((peer) => !gaps.has(peer))
      const isWanted = ({ owner }: { owner: PeerId }) => sharesClaims(shell, owner)
      for await (const page of listRecords(shell, { keys: ALL_KEYS, isWanted, expected, signal })) {
        for (const reason of page.unfolded) unreadLogs.add(reason)
        for (const peer of expected)
          if (!page.responders.includes(peer)) addGap(peer, 'did not list its names')
        yield page
      }
    },
    async *scan() {
      for (let cursors = toAll<Cursor>({ slot: 0, after: undefined }); cursors.size > 0;) {
        const pages = await nextPages(cursors)
        cursors = new Map()
        for (const [peer, { blocks, next }] of pages) {
          yield blocks
          if (next.slot < SLOTS) cursors.set(peer, next)
        }
      }
    },
    async lookUp(keys) {
      const found = new Map<BlockKey, StoredBlock>()
      for (let wanted = toAll([...keys]); wanted.size > 0;) {
        const rest = new Map<PeerId, BlockKey[]>()
        for (const [peer, blocks] of await query(LOOK_UP, wanted)) {
          for (const { key, held, claims } of blocks) {
            const known = found.get(key) ?? { held, claims: [] }
            found.set(key, { key, held: held || known.held, claims: mergeClaims(known.claims, claims) })
          }
          const unanswered = wanted.get(peer)?.slice(blocks.length) ?? []
          if (unanswered.length > 0) rest.set(peer, unanswered)
        }
        wanted = rest
      }
      return found
    },
    async changeBehind(key, claimant) {
      const answers = await query(PROOF, toAll({ key, claimant }))
      const proof = [...answers.values()].find((answer) => answer.proof !== undefined)?.proof
      const verified = proof && readPeerClaim(shell, key, proof)
      return verified?.claimant === claimant ? changeOf(shell, verified.proof) : undefined
    },
    async release(waitMs) {
      await releaseRound({ waitMs: waitMs / 2, isLast: false })
      const answers = await releaseRound({ waitMs: waitMs / 2, isLast: true })
      for (const [peer, { pending }] of answers) if (!pending) addGap(peer, 'did not finish its collection')
      const lists = [...answers.values()].map(({ pending }) => pending)
      return {
        inUse: new Set(lists.flatMap((list) => list ?? [])),
        isComplete: !lists.includes(undefined),
        failed: [...unresponsive, ...[...answers.keys()].filter((peer) => answers.get(peer)?.hasFailed)]
      }
    }
  }
}
