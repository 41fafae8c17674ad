/**
 * Runs the core's comparison of archives over RPC. A node compares with a peer after their shared refs or
 * the membership have changed, and otherwise seldom. It takes one peer at a time.
 */
import { promiseTask, runTask } from '@cairn/blocks'
import {
  archivePeers,
  bool,
  CairnError,
  compareArchives,
  decode,
  EXCHANGED_MAX,
  encode,
  entriesToExchange,
  hex,
  list,
  type PeerId,
  rangeRequestCodec,
  rangeSummariesCodec,
  refEntryCodec,
  struct,
  summarizeRanges,
  totalSum
} from '@cairn/core'
import { pauseAfter } from '../base/duty-cycle.ts'
import { asCairnError } from '../base/errors.ts'
import { type RpcQuery, serveQuery } from '../shell/queries.ts'
import { ask, type RefsState } from './ref-state.ts'
import { createSharedArchives, type SharedArchives } from './shared-archives.ts'

/** Interval between comparisons with a peer while nothing changes, ms. Its own changes start one there. */
const IDLE_MS = 600_000
/** The first and the longest pause after a comparison that has failed or repaired nothing, ms. */
const RETRY_MS = 2_000
const RETRY_MS_MAX = 60_000
/** Peers per turn, so that a large network costs a node no more than a small one. */
const PEERS_MAX = 8

const entries = list(refEntryCodec, EXCHANGED_MAX)
const RANGES = { subject: 'archive-ranges', request: rangeRequestCodec, response: rangeSummariesCodec }
const EXCHANGE = {
  subject: 'archive-exchange',
  request: struct({ ids: list(hex(32), EXCHANGED_MAX), entries }),
  response: struct({ hasChanged: bool, entries })
}

interface PeerState {
  /** The version of the placement, the archive's batches and the shared sum at the last comparison. */
  readonly view: number
  readonly batches: number
  readonly sum: number | undefined
  /** No comparison before the first time, and one at the second in any case. */
  readonly notBeforeMs: number
  readonly dueMs: number
  readonly backoffMs: number
}

export interface ArchiveSync {
  /** Starts the comparisons that are due. */
  tend(): void
  /** Makes one comparison at once. @throws CairnError UNREACHABLE */
  compareWith(peer: PeerId): Promise<void>
  stop(): void
}

export function createArchiveSync(state: RefsState): ArchiveSync {
  const { shell, files } = state
  const { holders } = shell.core
  const peers = new Map<PeerId, PeerState>()
  const sharedWith = createSharedArchives(state)
  let [isRunning, isStopped] = [false, false]

  serveQuery(shell, RANGES, async (ranges, from) => runTask(summarizeRanges(await sharedWith(from), ranges)))
  serveQuery(shell, EXCHANGE, async ({ ids, entries: theirs }) => {
    const { hasChanged } = await ask<'refs-merged'>(state, { type: 'ref-merge', entries: theirs })
    return { hasChanged, entries: entriesToExchange(shell.core.refs, ids) }
  })

  const isDue = (peer: PeerId): boolean => {
    const last = peers.get(peer)
    const nowMs = performance.now()
    if (last === undefined || last.view !== holders.version || nowMs >= last.dueMs) return true
    return last.batches !== files.archive.batches() && nowMs >= last.notBeforeMs
  }
  const visit = async (peer: PeerId): Promise<void> => {
    const last = peers.get(peer)
    const [view, batches, startedMs] = [holders.version, files.archive.batches(), performance.now()]
    const sum = totalSum(await sharedWith(peer))
    if (last?.view === view && last.sum === sum && startedMs < last.dueMs)
      return void peers.set(peer, { ...last, batches })
    const result = await compare(state, sharedWith, peer).catch((error: unknown) => {
      if (!CairnError.is(error, 'UNREACHABLE') && !isStopped)
        shell.log('warn', `could not compare pins with ${shell.nameOf(peer)}: ${asCairnError(error).message}`)
      return 'unchanged'
    })
    const nowMs = performance.now()
    const isFruitless = result === 'unchanged'
    const backoffMs = isFruitless ? Math.min(2 * (last?.backoffMs ?? 0) || RETRY_MS, RETRY_MS_MAX) : 0
    const notBeforeMs = nowMs + (isFruitless ? Math.max(backoffMs, pauseAfter(nowMs - startedMs)) : 0)
    const dueMs = result === 'equal' ? nowMs + IDLE_MS : notBeforeMs
    peers.delete(peer) // to the end of the queue
    peers.set(peer, { view, batches, sum, notBeforeMs, dueMs, backoffMs })
  }
  const visitAll = async (due: readonly PeerId[]): Promise<void> => {
    for (const peer of due) if (!isStopped) await visit(peer)
  }
  return {
    tend() {
      if (isRunning || isStopped) return
      const online = new Set(archivePeers(shell.core))
      for (const peer of peers.keys()) if (!online.has(peer)) peers.delete(peer)
      const due = [...online.difference(peers), ...peers.keys()].filter(isDue).slice(0, PEERS_MAX)
      if (due.length === 0) return
      isRunning = true
      // Shutdown must not wait for a silent peer.
      visitAll(due)
        .catch((error: unknown) => isStopped || shell.log('warn', asCairnError(error).message))
        .finally(() => {
          isRunning = false
        })
    },
    compareWith: async (peer) => void (await compare(state, sharedWith, peer)),
    stop() {
      isStopped = true
    }
  }
}

async function compare(state: RefsState, sharedWith: SharedArchives, peer: PeerId) {
  const { shell } = state
  const call = async <Request, Response>(query: RpcQuery<Request, Response>, request: Request) => {
    shell.usable()
    const answer = await shell.transport.ask(peer, query.subject, encode(query.request, request))
    if (answer === undefined) throw new CairnError('UNREACHABLE', `${shell.nameOf(peer)} is still starting`)
    return decode(query.response, answer)
  }
  await state.catchUpOnDrops?.()
  const exchange = async (ids: string[]): Promise<boolean> => {
    const answer = await call(EXCHANGE, { ids, entries: entriesToExchange(shell.core.refs, ids) })
    const merged = await ask<'refs-merged'>(state, { type: 'ref-merge', entries: answer.entries })
    return merged.hasChanged || answer.hasChanged
  }
  return await runTask(
    compareArchives({
      shared: await sharedWith(peer),
      random: Math.random,
      query: (ranges) => promiseTask(call(RANGES, ranges)),
      exchange: (ids) => promiseTask(exchange(ids))
    })
  )
}
