/**
 * The node's loss history (`core/src/safety/loss-token.ts`) and the results of its walks. The file is saved
 * at a clean stop, with the state in which the next start must find the stores. Any other state counts as a
 * loss: a crash, a wiped or restored store, or a missing file. So no event has to be saved when it happens.
 */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { createLossHistory, evictOldest, type LossHistory, limitAbsentPeers, type PeerId } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import type { Home } from './home.ts'

const FILE = 'loss-history.json'
const VERSION = 1
/** Open uploads that are watched. Those that have been abandoned are the oldest. */
const UPLOADS_MAX = 4_096

/** The open stores, and the blocks that they hold together. */
export interface StoresState {
  stores: readonly { id: string; openings: number }[]
  blocks: number
}

export interface Losses {
  readonly history: LossHistory
  /** Loss tokens at which a walk found every block. */
  verifiedTokens: string[]
  /** The end of the last background walk that this node knows of, in milliseconds since 1970. */
  walkedMs: number | undefined
  /** True from a walk that has found lost blocks, until one has found them all stored and claimed. */
  hasLostBlocks: boolean
  /** False from `doubtClaims` until the check of all claims (`fsck/claim-check.ts`) has ended. */
  areClaimsChecked: boolean
  /** Why no block may be deleted, if so. */
  collectionPause: string | undefined
  /** Call when retained blocks may have been released. Pauses collection. */
  doubtClaims(): void
  /** Time since `walkedMs`. Undefined also if the clock has been set back before it. */
  walkAgeMs(): number | undefined
  /** Records a background walk of any node, unless a later one is known. */
  recordWalk(ageMs: number): void
  /** Call when a copy on this node may be gone, or when a block is found to be missing. */
  record(): void
  /** Call when a peer is gone. `online` includes the sleepers. */
  departed(online: ReadonlySet<PeerId>): void
  /** Call before a client's upload stores blocks. */
  watchUpload(id: string): void
  /** Call when it has ended. If it spanned an event, its blocks were in no tree that a walk could check. */
  endUpload(id: string): void
  save(): Promise<void>
  /** Call once the stores are open. Returns whether they are as a clean stop has left them. */
  opened(state: StoresState): boolean
  /** Call after the last write to the stores. */
  close(state: StoresState): Promise<void>
}

interface Saved extends Pick<Losses, 'verifiedTokens' | 'walkedMs'> {
  v: number
  expectedStores: string | undefined
  latestLoss: string | undefined
  visits: [PeerId, number][]
  visitCount: number
  /** Absent in the file of a Cairn version whose collector could miscount. */
  areClaimsChecked?: boolean
  hasLostBlocks?: boolean
}

export async function openLosses(
  home: Pick<Home, 'path' | 'identity'>,
  warn: (text: string) => void
): Promise<Losses> {
  const path = join(home.path, FILE)
  const saved = await read(path, warn)
  const history = saved
    ? { latestLoss: saved.latestLoss, visits: new Map(saved.visits), visitCount: saved.visitCount }
    : createLossHistory()
  const serial = serialQueue()
  /** The number of events that this run had seen when each open upload began. */
  const uploads = new Map<string, number>()
  let events = 0
  let isClosed = false
  const write = (expectedStores?: string): Promise<void> => {
    const { verifiedTokens, walkedMs, hasLostBlocks, areClaimsChecked } = losses
    const visits = [...history.visits]
    const state: Saved = {
      v: VERSION,
      expectedStores,
      ...history,
      visits,
      verifiedTokens,
      walkedMs,
      hasLostBlocks,
      areClaimsChecked
    }
    return serial(() => writeAtomically(path, `${JSON.stringify(state)}\n`)).catch((error: unknown) =>
      warn(`could not save ${path}: ${asCairnError(error).message}`)
    )
  }
  const losses: Losses = {
    history,
    verifiedTokens: saved?.verifiedTokens ?? [],
    walkedMs: saved?.walkedMs,
    hasLostBlocks: saved?.hasLostBlocks === true,
    areClaimsChecked: true,
    collectionPause: undefined,
    doubtClaims() {
      losses.areClaimsChecked = false
      losses.collectionPause = 'the claims of all names are being checked'
      losses.record()
    },
    walkAgeMs() {
      const ageMs = Date.now() - (losses.walkedMs ?? Number.POSITIVE_INFINITY)
      return ageMs >= 0 ? ageMs : undefined
    },
    recordWalk(ageMs) {
      if (ageMs < (losses.walkAgeMs() ?? Number.POSITIVE_INFINITY)) losses.walkedMs = Date.now() - ageMs
    },
    record() {
      events++
      history.latestLoss = randomUUID()
    },
    departed(online) {
      events++
      limitAbsentPeers(history, online, randomUUID())
    },
    watchUpload(id) {
      if (!uploads.has(id)) evictOldest(uploads.set(id, events), UPLOADS_MAX)
    },
    endUpload(id) {
      if ((uploads.get(id) ?? events) < events) history.latestLoss = randomUUID()
      uploads.delete(id)
    },
    save: async () => (isClosed ? undefined : await write()),
    opened(state) {
      const isIntact = saved?.expectedStores === describe(state, 0)
      if (!home.identity.isNew && !isIntact) losses.record()
      return isIntact
    },
    close(state) {
      isClosed = true
      return write(describe(state, 1))
    }
  }
  // Saved at once, so that a new node that crashes is not taken for an upgraded one.
  if (home.identity.isNew) await losses.save()
  else if (saved?.areClaimsChecked !== true) losses.doubtClaims()
  return losses
}

function describe({ stores, blocks }: StoresState, furtherOpenings: number): string {
  return [blocks, ...stores.map(({ id, openings }) => `${id}:${openings + furtherOpenings}`).sort()].join(' ')
}

/** An unreadable file counts as missing, and does not prevent startup. */
async function read(path: string, warn: (text: string) => void): Promise<Saved | undefined> {
  try {
    const bytes = await readIfExists(path)
    if (bytes === undefined) return undefined
    const saved = JSON.parse(bytes.toString()) as Saved
    const hasVisits = Array.isArray(saved.visits) && saved.visits.every(Array.isArray)
    if (saved.v === VERSION && hasVisits && Array.isArray(saved.verifiedTokens)) return saved
    warn(`${path} has an unknown format: all names will be checked for lost blocks`)
  } catch (error) {
    warn(`${path}: ${asCairnError(error).message}: all names will be checked for lost blocks`)
  }
  return undefined
}
