/**
 * Mirrors (read replicas of names): performs the core's mirror actions and serves the API. A mirror's state
 * is durable before anything depends on it, so a restart resumes its work.
 */

import type { Mirror as MirrorView } from '@cairn/blocks'
import {
  CairnError,
  checkRefName,
  digestRoots,
  fromRefName,
  type KeptMirror,
  MIRROR_LAG_MS,
  MIRRORS_MAX,
  type Mirror,
  type MirrorAction,
  mirrorLag,
  refId
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { MirrorRequest } from '../api/mirrors.ts'
import { asCairnError } from '../base/errors.ts'
import { parseCid, rootsOf } from '../claims/trees.ts'
import type { MirrorFile, MirrorFiles } from '../home/mirror-files.ts'
import { monotonicMs } from '../shell/loop.ts'
import type { NodeMirrors, NodeRefs } from '../shell/names.ts'
import type { Siblings } from '../shell/people.ts'
import type { Reads, RefName } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import { createReachedSet, freeRest, holdAll, type ReachedSet, type Walked } from './mirror-walk.ts'
import { isFailover, promote } from './promotion.ts'

interface MirrorsComponents extends Runtime {
  readonly reads: Reads
  readonly refs: NodeRefs
  readonly siblings: Siblings
}

/** Minimum lag, ms, which bounds the polling rate. */
const LAG_MS_MIN = 1_000
const LAG_MS_MAX = 24 * 3_600_000
/** Minimum lease, ms. With less, a mirror would keep fetching what it released during a pause. */
const LEASE_MS_MIN = 1_000

type Action<T extends MirrorAction['type']> = Extract<MirrorAction, { type: T }>

interface Work {
  abort: AbortController
  /** The blocks of the last complete fetch. */
  reached: ReachedSet | undefined
  walked: Walked | undefined
}

/** State shared by the functions below. */
interface State {
  readonly shell: MirrorsComponents
  files: MirrorFiles
  works: Map<string, Work>
  /** The highest generation with which each mirror claimed blocks, also of removed ones. */
  generations: Map<string, number>
  /** Removals in progress. Adding the mirror again waits for them. */
  dropping: Map<string, Promise<void>>
}

export function createNodeMirrors(shell: MirrorsComponents, files: MirrorFiles): NodeMirrors {
  const generations = new Map(files.found.map(({ id, kept: saved }) => [id, saved.generation]))
  const state: State = { shell, files, works: new Map(), generations, dropping: new Map() }
  return {
    add: (ref, request = {}) => addMirror(state, ref, request),
    list: () => [...shell.core.mirrors.byId.values()].map((mirror) => viewOf(state, mirror)),
    async remove(ref) {
      await endMirror(state, knownMirror(state, ref).id)
    },
    async promote(ref, request = {}) {
      shell.usable()
      const mirror = knownMirror(state, ref)
      const promotion = await promote(shell, mirror, request)
      // A copy takes the place of the mirror, and has claimed its blocks.
      if (promotion.type === 'promoted' && !isFailover(ref, promotion.ref)) await endMirror(state, mirror.id)
      return promotion
    },
    perform: (action) => perform(state, action),
    start() {
      for (const { id, kept: saved, removed } of files.found) {
        if (removed === undefined) shell.dispatch({ type: 'mirror', id, kept: saved })
        else if (removed === 'ending') background(state, dropMirror(state, { id, kept: saved }))
      }
    },
    close(error) {
      for (const { abort } of state.works.values()) abort.abort(error)
    }
  }
}

function mirrorOf({ shell }: State, id: string): Mirror | undefined {
  return shell.core.mirrors.byId.get(id)
}

/** @throws CairnError NOT_FOUND */
function knownMirror(state: State, ref: RefName): Mirror {
  const mirror = mirrorOf(state, refId(ref, state.shell.crypto.sha256))
  if (mirror === undefined) throw noMirror(ref.name)
  return mirror
}

function workOf({ works }: State, id: string): Work {
  const known = works.getOrInsertComputed(id, () => ({
    abort: new AbortController(),
    reached: undefined,
    walked: undefined
  }))
  return known
}

function background({ shell }: State, work: Promise<void>): void {
  void shell.during(work).catch((error: unknown) => shell.log('error', asCairnError(error).message))
}

function perform(state: State, action: Exclude<MirrorAction, { type: 'mirror-poll' }>): void {
  switch (action.type) {
    case 'mirror-fetch':
      state.generations.set(action.id, action.generation)
      void fetchRoot(state, action) // reads wait for peers, so a stop does not await this
      return
    case 'mirror-persist':
      background(state, persistMirror(state, action))
      return
    case 'mirror-free':
      background(state, freeBlocks(state, action))
      return
    case 'mirror-drop': {
      const done = dropMirror(state, action)
      state.dropping.set(action.id, done)
      background(
        state,
        done.finally(() => state.dropping.delete(action.id))
      )
    }
  }
}

function checkOptions(lagMs: number, leaseMs: number | undefined): void {
  if (!Number.isInteger(lagMs) || lagMs < LAG_MS_MIN || lagMs > LAG_MS_MAX) {
    throw new CairnError('BAD_REQUEST', `the lag must be 1 s to 24 h, not ${lagMs} ms`)
  }
  if (leaseMs !== undefined && (!Number.isInteger(leaseMs) || leaseMs < LEASE_MS_MIN)) {
    throw new CairnError('BAD_REQUEST', `the lease must be at least 1 s, not ${leaseMs} ms`)
  }
}

async function addMirror(state: State, ref: RefName, request: MirrorRequest): Promise<MirrorView> {
  const { shell, files, dropping, generations } = state
  const { lagMs = MIRROR_LAG_MS, leaseMs } = request
  shell.usable()
  checkOptions(lagMs, leaseMs)
  const id = refId({ ...ref, name: checkRefName(ref.name) }, shell.crypto.sha256)
  await dropping.get(id)
  if (mirrorOf(state, id) === undefined && shell.core.mirrors.byId.size >= MIRRORS_MAX) {
    throw new CairnError('FULL', `this node has ${MIRRORS_MAX} mirrors already`, {
      hint: 'remove one: cairn mirror rm NAME'
    })
  }
  const generation = generations.get(id) ?? 0
  const saved: KeptMirror = { ref, lagMs, leaseMs, generation, complete: undefined }
  await files.persist({ id, kept: { ...saved, ...savedStateOf(mirrorOf(state, id)) }, removed: undefined })
  shell.dispatch({ type: 'mirror', id, kept: saved })
  await shell.eventsProcessed()
  return viewOf(state, mirrorOf(state, id) as Mirror)
}

/** Removes the mirror from the core, which then releases its blocks. */
async function endMirror(state: State, id: string): Promise<void> {
  const { generations } = state
  const mirror = mirrorOf(state, id)
  if (mirror === undefined) return
  generations.set(id, Math.max(mirror.generation, generations.get(id) ?? 0))
  state.shell.dispatch({ type: 'unmirror', id })
  await state.shell.eventsProcessed() // a busy node processes the event later
  await state.dropping.get(id)
}

/** Fetches everything that a record retains, under the mirror's own claims. */
async function fetchRoot(state: State, action: Action<'mirror-fetch'>): Promise<void> {
  const { id, generation, record } = action
  const { shell } = state
  const work = workOf(state, id)
  const { signal } = work.abort
  const reached = createReachedSet()
  work.reached = undefined
  work.walked = { blocks: 0, bytes: 0 }
  const event = { type: 'mirror-fetched', id, generation } as const
  try {
    const walk = { id, generation, roots: rootsOf(record), signal, reached }
    const { totals, isAll } = await holdAll(shell, { ...walk, onProgress: (now) => (work.walked = now) })
    // Unreadable blocks may become available again, so nothing is collected until the next update.
    work.reached = isAll ? reached : undefined
    shell.dispatch({ ...event, outcome: { type: 'complete', ...totals } })
  } catch (error) {
    if (signal.aborted) return
    const { code, message: reason } = asCairnError(error)
    const isLost = code === 'NO_PROVIDER' || code === 'BLOCK_CORRUPT'
    shell.log('warn', `the mirror of ${record.name} could not fetch sequence ${record.sequence}: ${reason}`)
    shell.dispatch({ ...event, outcome: { type: isLost ? 'lost' : 'failed', reason } })
  } finally {
    work.walked = undefined
  }
}

async function persistMirror(state: State, { id, kept: saved }: Action<'mirror-persist'>): Promise<void> {
  const { shell, files, generations } = state
  const { generation } = saved
  generations.set(id, generation)
  try {
    await files.persist({ id, kept: saved, removed: undefined })
    shell.dispatch({ type: 'mirror-persisted', id, generation })
  } catch (error) {
    const failed = asCairnError(error).message
    shell.log('error', `could not save a mirror's state: ${failed}`)
    shell.dispatch({ type: 'mirror-persisted', id, generation, failed })
  }
}

/** Ends the mirror's claims on blocks outside its last complete fetch; with `all`, on every block. */
async function freeBlocks(state: State, { id, generation, all }: Action<'mirror-free'>): Promise<void> {
  const { shell } = state
  const { reached, abort } = workOf(state, id)
  const walk = { id, generation, signal: abort.signal }
  try {
    if (all) await freeRest(shell, walk, () => false)
    else if (reached?.isFull === true)
      shell.log('warn', 'a mirror has too many blocks to collect its garbage')
    else if (reached !== undefined) await freeRest(shell, walk, reached.has)
  } finally {
    workOf(state, id).reached = undefined
    shell.dispatch({ type: 'mirror-freed', id, generation })
  }
}

/** Ends all claims of a removed mirror. This resumes after a restart until the file is marked `ended`. */
async function dropMirror(state: State, { id, kept: saved }: Pick<MirrorFile, 'id' | 'kept'>): Promise<void> {
  const { works, generations, files } = state
  works.get(id)?.abort.abort(new CairnError('TIMEOUT', 'the mirror was removed'))
  works.delete(id)
  // Higher than the generation of every claim, including those of a running fetch.
  const generation = (generations.get(id) ?? saved.generation) + 1
  generations.set(id, generation)
  const gone = { id, kept: { ...saved, generation, complete: undefined } }
  await files.persist({ ...gone, removed: 'ending' })
  const { signal } = new AbortController()
  await freeRest(state.shell, { id, generation, signal }, () => false)
  await files.persist({ ...gone, removed: 'ended' })
}

function savedStateOf(mirror: Mirror | undefined): Partial<KeptMirror> {
  return mirror === undefined ? {} : { generation: mirror.generation, complete: mirror.complete }
}

function noMirror(name: string): CairnError {
  return new CairnError('NOT_FOUND', `this node does not mirror ${fromRefName(name)}`, {
    hint: 'cairn mirror ls shows what it mirrors'
  })
}

function viewOf({ shell, works }: State, mirror: Mirror): MirrorView {
  const walked = works.get(mirror.id)?.walked
  const { ref, complete, best, target, phase, reason, lagMs, leaseMs, leasedUntilMs } = mirror
  const nowMs = monotonicMs() - shell.core.stalledMs
  const { updates, ms, lastReplyMs } = mirrorLag(mirror, nowMs)
  const view: MirrorView = { ...ref, phase, lag: { wantedMs: lagMs, ms: Math.round(ms) } }
  if (leaseMs !== undefined) {
    view.lease = { ms: leaseMs, leftMs: Math.max(0, Math.round(leasedUntilMs - nowMs)) }
  }
  if (complete?.record.root !== undefined) {
    const { record, blocks, bytes } = complete
    const root = CID.decode(record.root as Uint8Array)
    const digests = digestRoots(record, { parseCid }).retained.map((one) => CID.decode(one))
    view.whole = { sequence: record.sequence, epoch: record.epoch, root, blocks, bytes, digests }
  }
  if (best !== undefined) {
    const at = { sequence: best.sequence, epoch: best.epoch }
    view.primary = best.root === undefined ? at : { ...at, root: CID.decode(best.root) }
  }
  if (updates !== undefined) view.lag.updates = updates
  if (lastReplyMs !== undefined) view.lag.heardMs = Math.round(lastReplyMs)
  if (phase === 'resting' && reason !== undefined) view.reason = reason
  if (phase === 'fetching' && target !== undefined) {
    view.fetching = { sequence: target.sequence, blocks: walked?.blocks ?? 0, bytes: walked?.bytes ?? 0 }
  }
  return view
}
