/**
 * Pin experiment: nodes concurrently put the same content, change its pin and remove it, under faults. While
 * the pin exists, all its blocks must be claimed, whether by an adopted upload or by the pin itself.
 */
import {
  bestRef,
  claimsAnew,
  claimsWith,
  hasPastClaims,
  type PinNow,
  pick,
  type RefRecord,
  refId,
  type TreeClaims,
  toReplace,
  UPLOAD_LIVE
} from '@cairn/core'
import { readRefAt, setRef } from '../cluster/refs.ts'
import { hash256 } from '../engine/hash.ts'
import { OF_WRITERS, type RefChaos, type RefOp } from './ref-chaos.ts'
import { claimAll, claimerAt, type RefLedger } from './ref-claims.ts'

const ROOT = Uint8Array.of(1, 0x55, 1, 0)
/** Attempts of a change that loses a race, as in the real node. */
const TRIES_MAX = 5

/** Makes the writers update pins from now on. */
export function writePins(chaos: RefChaos, ledger: RefLedger): void {
  chaos.write = (_chaos, node, op) => {
    const choice = pick(chaos.random, 5)
    if (choice > 2)
      return change(chaos, ledger, node, { op, to: choice === 3 ? 'kept' : 'removed', tries: 1 })
    const upload = hash256(Uint8Array.of(chaos.ops.length & 255, chaos.ops.length >> 8, node)).join('')
    const id = upload.padEnd(64, '0').slice(0, 64)
    claimAll(chaos, ledger, node, [claimsOf(id)], () => {
      change(chaos, ledger, node, { op, to: id, tries: 1 })
    })
  }
}

function claimsOf(id: string): TreeClaims {
  return { kind: 'upload', id, sequence: UPLOAD_LIVE, live: true, replicas: 3, roots: [ROOT], except: [] }
}

/** `to` is the id of the upload that put the content, or `kept` or `removed`. */
type Change = { op: RefOp; to: string; tries: number }

function change(chaos: RefChaos, ledger: RefLedger, node: number, { op, to, tries }: Change): void {
  const { cluster, random } = chaos
  const id = refId(OF_WRITERS, hash256)
  const isPut = to !== 'kept' && to !== 'removed'
  readRefAt(cluster, node, { id, latest: false }, ({ best }) => {
    const now = best && pinNow(best.record)
    if (!isPut && now?.root === undefined) {
      op.endMs = cluster.nowMs
      op.result = 'no pin'
      return
    }
    const claims = isPut ? claimsWith(now, to) : claimsAnew(now)
    const metadata = Object.entries(claims).map(([key, value]) => ({ key, value }))
    const pinned = { root: ROOT, metadata, replicas: isPut ? (now?.replicas ?? 3) : 2 + pick(random, 3) }
    const wanted = to === 'removed' ? { root: undefined } : pinned
    const ifSequence = best?.record.sequence ?? 0
    setRef(cluster, node, { ...OF_WRITERS, ...wanted, ifSequence, settle: true }, (result) => {
      if (result.type === 'moved' && tries < TRIES_MAX) {
        return change(chaos, ledger, node, { op, to, tries: tries + 1 })
      }
      op.endMs = cluster.nowMs
      op.result = result.type
      const last = bestRef((cluster.cores[node] as (typeof cluster.cores)[0]).refs, id)
      const past = result.type === 'acknowledged' && last !== undefined && hasPastClaims(claims)
      claimAll(chaos, ledger, node, past ? toReplace(claimerAt(node), last) : [], () => {})
    })
  })
}

function pinNow({ root, metadata, replicas, lifetimeMs }: RefRecord): PinNow {
  const entries = metadata.map(({ key, value }) => [key, value])
  return { root, metadata: Object.fromEntries(entries), replicas, lifetimeMs }
}
