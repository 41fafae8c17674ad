/** A holder's side of the quota: admits pushed blocks by the policy, and keeps its accounts fresh. */

import { setTimeout as delay } from 'node:timers/promises'
import {
  actingHolders,
  type BlockKey,
  chargeOf,
  ownerOfClaim,
  type PeerId,
  slotOf,
  slotShares
} from '@cairn/core'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import type { Quotas } from '../shell/subsystems.ts'
import { type Accounts, addTo, type Balances } from './accounts.ts'
import type { KnownPersons } from './persons.ts'
import type { QuotaPolicy } from './policy.ts'

type Ports = Pick<Shell, 'id' | 'core' | 'during' | 'log'>

/** Interval between recounts, ms. Blocks that a disk has lost count until then. A guess. */
const RECOUNT_MS = 6 * 3_600_000
/** While the placement changes, a recount is followed by a pause of this many times its duration. */
const PAUSE_FACTOR = 20
/** The longest that a request waits for a recount, ms: below the timeout of a query. */
const RECOUNT_WAIT_MS = 1_000

interface HolderParts {
  accounts: Accounts
  known: KnownPersons
  refusal: QuotaPolicy['refusal']
}

export interface HolderQuotas extends Pick<Quotas, 'admit'> {
  /** Each owner's charge in the slots of this holder. Undefined until they have been counted. */
  charges(): Promise<ReadonlyMap<PeerId, number> | undefined>
}

export function createHolderQuotas(
  shell: () => Ports,
  { accounts, known, refusal }: HolderParts
): HolderQuotas {
  const isHeld = (slot: number): boolean => {
    const { id, core } = shell()
    return actingHolders(core.holders, slot, core.config.replicas).includes(id)
  }
  const refresh = refresher(
    shell,
    () => shell().core.holders.version + known.version(),
    () => accounts.recount(isHeld)
  )
  /** Admitted, and not yet stored. */
  const reserved = new Map<PeerId, number>()
  const withReserved = (kind: keyof Balances) => {
    const sums = new Map(accounts.balances()?.[kind])
    for (const [owner, bytes] of reserved) addTo(sums, owner, bytes)
    return sums
  }
  return {
    async charges() {
      await refresh()
      return accounts.balances()?.held
    },
    async admit(entries) {
      const { id: self, core } = shell()
      const blocks = entries.filter(({ bytes }) => bytes !== undefined)
      const refused = new Map<BlockKey, string>()
      const admitted = new Map<PeerId, number>()
      const release = (): void => {
        for (const [owner, bytes] of admitted) addTo(reserved, owner, -bytes)
      }
      if (blocks.length === 0) return { refused, release }
      const refreshed = refresh()
      if (accounts.balances() === undefined) await refreshed
      const payers = await accounts.payers(blocks.map(({ key }) => key))
      const whyRefused = refusal(slotShares(core.holders, core.config.replicas).get(self) ?? 0)
      const [all, held] = [withReserved('all'), withReserved('held')]
      for (const [i, { key, claims, bytes, uncompressedSize }] of blocks.entries()) {
        const claim = claims.find(({ live }) => live)
        const owner = claim && ownerOfClaim(claim.proof)
        if (owner === undefined || payers[i]?.has(owner)) continue
        const charge = chargeOf(uncompressedSize ?? (bytes as Uint8Array).length)
        const why = whyRefused(isHeld(slotOf(key)) ? held : all, owner, charge)
        if (why !== undefined) refused.set(key, why)
        else for (const sums of [all, held, reserved, admitted]) addTo(sums, owner, charge)
      }
      return { refused, release }
    }
  }
}

/**
 * Returns a function that starts a recount if one is due, and waits briefly for it.
 * @param currentVersion rises with each change that a recount depends on
 */
function refresher(
  shell: () => Ports,
  currentVersion: () => number,
  recount: () => Promise<void>
): () => Promise<unknown> {
  let last = { version: -1, earliestMs: 0, latestMs: 0 }
  let waiting: Promise<unknown> | undefined
  const run = async (version: number): Promise<void> => {
    const startedMs = performance.now()
    const isDone = await attempt(shell(), 'cannot count usage by owner', () => recount().then(() => true))
    const earliestMs = performance.now() + PAUSE_FACTOR * (performance.now() - startedMs)
    last = { version, earliestMs, latestMs: earliestMs + (isDone ? RECOUNT_MS : 0) }
    waiting = undefined
  }
  return async () => {
    const version = currentVersion()
    if (performance.now() >= (version === last.version ? last.latestMs : last.earliestMs))
      waiting ??= Promise.race([shell().during(run(version)), delay(RECOUNT_WAIT_MS, 0, { ref: false })])
    await waiting
  }
}
