/** A plain model of one block in a store, and the calls that change it. It shares no code with a store. */
import { type HeldClaim, pick } from '@cairn/core'
import type { Store } from '../../src/contract/store.ts'
import { MIRRORS, type Sample, sampleClaim } from '../conformance/samples.ts'

export interface BlockState {
  held: boolean
  /** Sorted by claimant, without that of the mirror. */
  claims: readonly HeldClaim[]
  mirrored: boolean
}

export const ABSENT: BlockState = { held: false, claims: [], mirrored: false }

export interface Call {
  name: string
  run(store: Store): Promise<void>
  after: BlockState
}

export interface Draw {
  random: () => number
  block: Sample
  state: BlockState
  /** Higher than that of any earlier claim. */
  sequence: number
}

const CLAIMANTS = 3
/** About the size of a signed proof. */
const PROOF_BYTES_MAX = 700

/** A claim whose proof differs from that of the block's other claims. */
function drawClaim({ random, sequence }: Draw, live: boolean, claimant = `0${pick(random, CLAIMANTS)}`) {
  const proof = new Uint8Array(1 + pick(random, PROOF_BYTES_MAX)).fill(sequence % 256)
  return sampleClaim(claimant, { sequence, live, proof })
}

function withClaims(state: BlockState, added: readonly HeldClaim[]): BlockState {
  const others = state.claims.filter(({ claimant }) => !added.some((one) => one.claimant === claimant))
  return { ...state, claims: [...others, ...added].sort((a, b) => a.claimant.localeCompare(b.claimant)) }
}

const outdated = (claims: readonly HeldClaim[]) =>
  claims.map((one) => ({ ...one, sequence: one.sequence - 1 }))
const isLive = ({ live }: HeldClaim): boolean => live

export function storeBlock(draw: Draw): Call {
  const claims = [drawClaim(draw, true)]
  const after = { ...withClaims(draw.state, claims), held: true }
  return { name: 'store', run: (store) => store.put([{ ...draw.block, claims }]), after }
}

/** A copy from a node that missed the last changes. It puts the bytes after their tombstones in the log. */
function storeOutdated({ block, state }: Draw): Call | undefined {
  if (state.claims.length === 0) return undefined
  const claims = outdated(state.claims).map((one) => ({ ...one, live: true }))
  const after = { ...state, held: true }
  return { name: 'store outdated', run: (store) => store.put([{ ...block, claims }]), after }
}

function addClaim(draw: Draw): Call | undefined {
  const { block, state } = draw
  const claims = [drawClaim(draw, state.held && draw.random() < 0.5)]
  const after = withClaims(state, claims)
  return { name: 'claim', run: (store) => store.put([{ key: block.key, claims }]), after }
}

function endClaims(draw: Draw): Call | undefined {
  const { block, state } = draw
  const claims = state.claims.filter(isLive).map(({ claimant }) => drawClaim(draw, false, claimant))
  if (claims.length === 0) return undefined
  const after = withClaims(state, claims)
  return { name: 'end claims', run: (store) => store.put([{ key: block.key, claims }]), after }
}

function collect({ block: { key }, state }: Draw): Call | undefined {
  const { claims, mirrored } = state
  const after = mirrored || claims.some(isLive) ? state : { ...state, held: false }
  return { name: 'collect', run: (store) => store.collect([{ key, claims }]), after }
}

function forget({ block: { key }, state }: Draw): Call | undefined {
  const claims = state.claims.filter((one) => !one.live)
  if (claims.length === 0) return undefined
  const live = state.claims.filter(isLive)
  const after = state.held && live.length === 0 ? state : { ...state, claims: live }
  return { name: 'forget', run: (store) => store.forget([{ key, claims }]), after }
}

function trim({ block: { key }, state }: Draw): Call | undefined {
  if (!state.held) return undefined
  const after = state.mirrored ? state : ABSENT
  return { name: 'trim', run: (store) => store.letGo([{ key, claims: state.claims }]), after }
}

export function deleteBlock({ block, state }: Draw): Call | undefined {
  return state.held ? { name: 'delete', run: (store) => store.delete([block.key]), after: ABSENT } : undefined
}

/** A deletion that was agreed before the claims changed must do nothing. */
function deleteOutdated({ random, block: { key }, state }: Draw): Call | undefined {
  if (state.claims.length === 0) return undefined
  const method = (['letGo', 'collect', 'forget'] as const)[pick(random, 3)] ?? 'letGo'
  const copies = [{ key, claims: outdated(state.claims) }]
  return { name: `outdated ${method}`, run: (store) => store[method](copies), after: state }
}

function toggleMirror({ block, state, sequence }: Draw): Call {
  const claim = { ...MIRRORS, sequence, live: !state.mirrored }
  if (claim.live) {
    const after = { ...state, held: true, mirrored: true }
    return { name: 'mirror', run: (store) => store.put([{ ...block, claims: [claim] }]), after }
  }
  const after = state.claims.length === 0 ? ABSENT : { ...state, mirrored: false }
  return { name: 'unmirror', run: (store) => store.unmirror([{ key: block.key, claim }]), after }
}

const WEIGHTS: readonly [weight: number, (draw: Draw) => Call | undefined][] = [
  [5, storeBlock],
  [1, storeOutdated],
  [2, addClaim],
  [5, endClaims],
  [5, collect],
  [3, forget],
  [2, trim],
  [1, deleteBlock],
  [1, deleteOutdated],
  [1, toggleMirror]
]
const KINDS = WEIGHTS.flatMap(([weight, kind]) => Array.from({ length: weight }, () => kind))

/** A call that does not apply to the block's state is replaced by a put. */
export function drawCall(draw: Draw): Call {
  return KINDS[pick(draw.random, KINDS.length)]?.(draw) ?? storeBlock(draw)
}
