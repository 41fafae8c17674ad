/**
 * Invariants of the bucket log that no history shows. The horizon of a record, at which the collector writes
 * tombstones, is below the claims of every entry that the record lacks. A member releases a payload only
 * once all its holders store it. And a root contains no entry whose payloads are not durable.
 */
import {
  claimSequence,
  collectionHorizon,
  facetsOf,
  type LoggedBucket,
  type PeerId,
  type RefRecord
} from '@cairn/core'
import type { SimulatedRef } from './register.ts'

/** An entry is identified by its object of changes, which simulated messages do not copy. */
export interface LogAudit {
  /** @param version the one that the entry follows */
  onDecision(changes: object, version: LoggedBucket<SimulatedRef, unknown>): void
  /** Returns the holders. */
  onPlacement(changes: object, holders: readonly PeerId[]): readonly PeerId[]
  onAppend(changes: object, id: string, index: number): void
  onDurable(changes: object, node: PeerId): void
  onRelease(changes: object): void
  /** @param copies on how many nodes the fold relies */
  onFold(changes: object, copies: number): void
  onRecord(record: RefRecord): void
  violation(): string | undefined
}

export function createLogAudit(): LogAudit {
  const lowestClaims = new WeakMap<object, number>()
  const payloads = new WeakMap<object, { holders: readonly PeerId[]; durable: Set<PeerId> }>()
  const entries: { id: string; index: number; claim: number }[] = []
  const records: { id: string; folded: number; horizon: number }[] = []
  let lostPayload: string | undefined
  return {
    onDecision(changes, version) {
      // A payload is claimed above the record, and an upload is admitted if it is above the horizon.
      lowestClaims.set(changes, Math.min(claimSequence(version), collectionHorizon(version)) + 1)
    },
    onPlacement(changes, holders) {
      payloads.set(changes, { holders, durable: new Set() })
      return holders
    },
    onAppend(changes, id, index) {
      const claim = lowestClaims.get(changes)
      if (claim !== undefined) entries.push({ id, index, claim })
    },
    onDurable: (changes, node) => void payloads.get(changes)?.durable.add(node),
    onRelease(changes) {
      const { holders, durable } = payloads.get(changes) ?? {}
      const missing = holders?.find((holder) => !durable?.has(holder))
      if (missing !== undefined) lostPayload = `a payload was released although ${missing} lacks it`
    },
    onFold(changes, copies) {
      const { size = copies } = payloads.get(changes)?.durable ?? {}
      if (size < copies) lostPayload = `a fold relies on ${copies} copies of a payload that has ${size}`
    },
    onRecord(record) {
      const header = facetsOf(record.metadata).bucket?.log
      if (header !== undefined) records.push({ ...header, horizon: collectionHorizon(record) })
    },
    violation() {
      for (const { id, index, claim } of entries) {
        const record = records.find((one) => one.id === id && one.folded < index && one.horizon >= claim)
        if (record !== undefined)
          return `entry ${index} may claim at ${claim}, but the horizon without it is ${record.horizon}`
      }
      return lostPayload
    }
  }
}
