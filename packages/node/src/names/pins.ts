/**
 * Pins: content retained without a name. A pin is a ref that is named by its CID and points to it, one per
 * label. In a private network the shared key owns it, so any node can remove it; in an open network the node
 * that made it does, and its siblings can change and remove it.
 */

import { contentSize, stat, walk } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  claimsAnew,
  claimsWith,
  facetsOf,
  hasOwnClaims,
  isUnreadable,
  listingKeysFor,
  matchesPinQuery,
  quoted,
  refId,
  withPastUploads
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { CairnNode, OnWork, Pin, PinRequest, PinSelector } from '../api/node.ts'
import { cidSet } from '../base/cid-set.ts'
import { NOTHING } from '../blocks/dag.ts'
import { protectionOf } from '../blocks/protection.ts'
import { checkCopies } from '../claims/copy-check.ts'
import { digestsOf, pinOf, short } from '../claims/pin-record.ts'
import { blocksBelow, rootsOfView } from '../claims/trees.ts'
import type { Claimer } from '../home/claim-signer.ts'
import { background } from '../shell/background.ts'
import { ownersOfUser } from './own-refs.ts'
import { defaultPinOf, type LocatedPin, severalPins } from './pin-lookup.ts'
import {
  change,
  createPinsState,
  finishEarlierAttempt,
  leaveGroup,
  type Next,
  type PinsState,
  type PinUpdatesDeps,
  requestOf,
  setPinRef
} from './pin-updates.ts'
import { createStateReview, isAutomatic, joinGroup } from './state-pins.ts'

type PinsDeps = PinUpdatesDeps

/** Interval between scans for finished uploads, ms. */
const SCAN_MS = 20_000
/** Backup states are reviewed less often, because that lists them all. */
const SCANS_PER_REVIEW = 30

export interface Pins {
  /** The pins of one owner, by default the user's own, as far as the online nodes know. */
  page: CairnNode['pinPage']
  /** The replication factor that a root's pins require. Undefined if there is no pin. */
  replicasOf(root: CID): Promise<number | undefined>
  /** Creates or updates the pin of an upload, and finishes that upload. @throws TOO_FEW_REPLICAS */
  add(pin: Pin): Promise<Pin>
  /** Pins content that is already stored, or changes its pin. @throws NO_PROVIDER, TOO_FEW_REPLICAS */
  pinStored(root: CID, options: PinRequest, onProgress?: OnWork): Promise<Pin>
  /**
   * Removes a pin. Without a label, removes the unlabelled pin, or else the only one.
   * @throws NOT_FOUND, BAD_REQUEST if that is ambiguous
   */
  remove(root: CID, selector?: PinSelector, onProgress?: OnWork): Promise<void>
  /** Starts the periodic tasks that end the claims of finished uploads, and convert backup states. */
  start(): void
  stop(): void
}

export function createPins(shell: PinsDeps, siblings: () => readonly Claimer[] = () => []): Pins {
  const state = createPinsState(shell)
  const ofSiblings = (): PinsState[] =>
    siblings().map((claimer) => ({ ...createPinsState({ ...shell, claimer }), serial: state.serial }))
  let timer: NodeJS.Timeout | undefined
  return {
    async page({ owner, after, limit, ...query }) {
      const owners = owner === undefined ? ownersOfUser(shell, siblings()) : [owner]
      const { refs, next } = await shell.refs.page(owners, { keys: listingKeysFor(query), after, limit })
      const pins = refs.flatMap((ref) => {
        const pin = pinOf(ref)
        return pin === undefined || !matchesPinQuery(pin, query)
          ? []
          : { ...pin, ...(facetsOf(ref.metadata).isDamaged && { isDamaged: true }) }
      })
      return { pins, next }
    },
    async replicasOf(root) {
      const wanted = (await state.locations.of(root)).map(({ pin }) => pin.replicas)
      return wanted.length === 0 ? undefined : Math.max(...wanted)
    },
    add: (pin) => state.serial(`${pin.root}`, () => add(state, pin)),
    pinStored: (root, options, onProgress) =>
      state.serial(`${root}`, async () => {
        const holder = await stateWithPin(ofSiblings(), root, options)
        return await pinStored(holder ?? state, root, { request: options, onProgress })
      }),
    remove: (root, selector = {}, onProgress) =>
      remove([state, ...ofSiblings()], root, { selector, onProgress }),
    start() {
      const { uploadIdleMs, uploadIdleFullMs } = shell.core.config
      const everyMs = Math.min(SCAN_MS, uploadIdleMs, uploadIdleFullMs)
      const reviewStates = createStateReview(state, ofSiblings, SCANS_PER_REVIEW * everyMs)
      timer = setInterval(() => {
        background(shell, protectionOf(shell).releaseFinished())
        background(shell, reviewStates())
      }, everyMs)
      timer.unref()
    },
    stop: () => clearInterval(timer)
  }
}

/** Whether this node knows no pin of the root, which is the usual case. */
function isUnknownLocally({ core, claimer, crypto }: PinsDeps, root: CID): boolean {
  return bestRef(core.refs, refId({ owner: claimer.id, name: `${root.toV1()}` }, crypto.sha256)) === undefined
}

/** Creates a root's first pin without a read before the vote. Returns false if there is one. */
async function addFirst({ refs, claimer }: PinsDeps, next: Next): Promise<boolean> {
  try {
    await refs.set(
      `${next.pin.root.toV1()}`,
      { ...requestOf({ refs }, next, undefined), settle: true },
      claimer
    )
    return true
  } catch (error) {
    if (CairnError.is(error, 'REF_STALE') || CairnError.is(error, 'REF_CONFLICT')) return false
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return false
    throw error
  }
}

/** Pins the content of an upload. */
async function add(state: PinsState, pin: Pin): Promise<Pin> {
  const { shell } = state
  const { uploads } = shell
  await finishEarlierAttempt(state, pin)
  let adopted: Promise<string | undefined> | undefined
  const begun = isUnknownLocally(shell, pin.root) ? await uploads.adopt(pin.upload) : undefined
  if (begun !== undefined) {
    adopted = Promise.resolve(begun)
    const next = { pin, digests: digestsOf(pin, undefined), claims: claimsWith(undefined, begun) }
    if (await addFirst(shell, next)) return pin
  }
  const done = await change<Pin>(state, pin, async (now) => {
    const before = now && pinOf(now)
    const digests = digestsOf(pin, before && now)
    const replicas = Math.max(pin.replicas, before?.replicas ?? 1)
    const createdMs = before?.createdMs ?? pin.createdMs
    const merged = { ...pin, replicas, createdMs } // a put never expires, even if the earlier pin did
    const retainsOwnClaims = before !== undefined && hasOwnClaims(now)
    if (retainsOwnClaims && now !== undefined) {
      const roots = rootsOfView(now).filter((root) => root.equals(pin.root) || root.equals(pin.digests))
      await checkCopies(shell, now, { roots, replicas: before.replicas })
    }
    // The upload has claimed no digest record of an earlier put.
    const isCovered = replicas === pin.replicas && (digests ?? []).every((cid) => cid === `${pin.digests}`)
    const adopts = isCovered && !retainsOwnClaims
    if (adopts) adopted ??= uploads.adopt(pin.upload)
    const id = await adopted
    const claims =
      adopts && id !== undefined
        ? claimsWith(now, id)
        : withPastUploads(claimsAnew(now), id === undefined ? [] : [id])
    return { pin: merged, digests, claims, isPut: true }
  })
  if ((await adopted) === undefined) await uploads.finish(pin.upload)
  background(state.shell, uploads.releaseFinished())
  return done
}

/**
 * The label of the pin that a request selects. An automatic pin is not the default, except that a change of
 * the replication factor alone applies to a backup state. An empty label selects the unlabelled pin.
 */
async function labelOf(state: PinsState, root: CID, request: PinRequest): Promise<string | undefined> {
  if (request.name !== undefined) return request.name === '' ? undefined : request.name
  const all = await state.locations.of(root)
  const pins: LocatedPin[] = []
  for (const one of all) if (!(await isAutomatic(state.shell, one))) pins.push(one)
  const isFactorChange = request.replicas !== undefined && request.lifetimeMs === undefined
  const states = isFactorChange ? all.filter(({ pin }) => pin.lifetimeMs === 0) : []
  return defaultPinOf(pins.length > 0 ? pins : states)?.pin.name
}

/** Pins content that is already stored, or changes its pin. */
async function pinStored(
  state: PinsState,
  root: CID,
  { request, onProgress }: { request: PinRequest; onProgress: OnWork | undefined }
): Promise<Pin> {
  const name = await labelOf(state, root, request)
  const joined = name === undefined ? undefined : await joinGroup(state, root, { ...request, name })
  if (joined !== undefined) return joined
  return await change<Pin>(state, { root, name }, async (now) => {
    const known = now && pinOf(now)
    if (known === undefined && request.mustExist === true) throw noPin(root, name, state.shell.claimer.shared)
    const before = known ?? { ...(await newPin(state.shell, root, { onProgress })), name }
    const { replicas = before.replicas, lifetimeMs = before.lifetimeMs } = request
    const pin = { ...before, replicas, lifetimeMs }
    return { pin, digests: known && facetsOf(now?.metadata).digests, claims: claimsAnew(now), isPut: true }
  })
}

/** The first of these owners that has the pin that the request selects. */
async function stateWithPin(
  states: readonly PinsState[],
  root: CID,
  request: PinRequest
): Promise<PinsState | undefined> {
  for (const state of states) {
    const name = short(await labelOf(state, root, request))
    if ((await state.locations.of(root)).some(({ pin }) => pin.name === name)) return state
  }
  return undefined
}

/** @param states this node's, then its siblings'. A pin that several of them have is removed from all. */
async function remove(
  states: readonly [PinsState, ...PinsState[]],
  root: CID,
  { selector, onProgress }: { selector: PinSelector; onProgress: OnWork | undefined }
): Promise<void> {
  const find = async (change: 'of' | 'all') => {
    const lists = states.map(async (state) =>
      (await state.locations[change](root)).map((located) => ({ ...located, state }))
    )
    return selectPin(root, (await Promise.all(lists)).flat(), selector)
  }
  const known = await find('of')
  const resolved = known.length > 0 ? known : await find('all')
  if (resolved.length === 0) throw noPin(root, selector.name, states[0].shell.claimer.shared)
  for (const { name, state } of resolved) await setPinRef(state.shell, name, { root: undefined }, onProgress)
  for (const state of states) {
    const groups = resolved.filter((one) => one.state === state).map(({ group }) => group)
    for (const group of new Set(groups)) await leaveGroup(state, group)
  }
}

/** @throws CairnError BAD_REQUEST if there are several labels and none is given */
function selectPin<T extends LocatedPin>(
  root: CID,
  pins: readonly T[],
  { name, all = false }: PinSelector
): readonly T[] {
  if (all) return pins
  if (name !== undefined) return pins.filter(({ pin }) => (pin.name ?? '') === short(name))
  const distinct = [...new Map(pins.map((one) => [one.pin.name, one])).values()]
  const one = defaultPinOf(distinct)
  if (one === undefined && distinct.length > 1) throw severalPins(root, distinct)
  return pins.filter(({ pin }) => pin.name === one?.pin.name)
}

/** Builds a new pin for content that is already stored, apart from the blocks that `isLost` names. */
export async function newPin(
  shell: PinsDeps,
  root: CID,
  { onProgress, isLost }: { onProgress?: OnWork | undefined; isLost?: (cid: CID) => boolean }
): Promise<Pin> {
  const size = contentSize()
  const get = async (cid: CID): Promise<Uint8Array> => {
    if (isLost?.(cid)) return NOTHING
    const block = await shell.reads.get(cid)
    size.add(cid, block)
    return block
  }
  let blocks = 0
  for await (const _ of blocksBelow(shell, root, cidSet(), get)) onProgress?.({ blocks: ++blocks })
  const { replicas } = shell.network
  // The size is only shown. That of an encrypted bucket or a damaged tree may be unknown.
  const unknownSize = (error: unknown): number => {
    if (CairnError.is(error, 'WRONG_SECRET') || (isLost !== undefined && isUnreadable(error))) return 0
    throw error
  }
  const bytes = size.of(root) ?? (await contentBytes(shell, root).catch(unknownSize))
  const options = { root, upload: '', name: undefined, replicas, blocks, bytes, lifetimeMs: 0 }
  return { ...options, owner: shell.claimer.id, createdMs: Date.now() }
}

/** The content size of a tree. Also works for a bucket, a single leaf, and a tree with unreadable entries. */
async function contentBytes(shell: PinsDeps, root: CID): Promise<number> {
  const read = (cid: CID): Promise<Uint8Array> => shell.reads.get(cid)
  const { type, size = 0 } = await stat(root, read)
  if (type !== 'directory') return size
  let bytes = 0
  // What is left out is no file, and has no size.
  const entries = walk(root, read, { onLeftOut: () => undefined, withEncrypted: true })
  for await (const entry of entries) if (entry.type === 'file') bytes += entry.size
  return bytes
}

function noPin(root: CID, title: string | undefined, shared: boolean): CairnError {
  const titled = title === undefined || title === '' ? '' : ` with the title ${quoted(title)}`
  const where = shared ? '' : '; in this network a pin must be removed on a machine of its owner'
  return new CairnError('NOT_FOUND', `there is no pin ${root}${titled}`, {
    hint: `cairn pin ls lists all pins${where}`
  })
}
