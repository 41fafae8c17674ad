/**
 * A holder's side of the quota: admits pushed blocks by the policy, and keeps its accounts fresh. A recount
 * follows a change of the placement late, so balances are only compared with the share that they cover.
 */

import { setTimeout as delay } from 'node:timers/promises'
import {
  actingHolders,
  type BlockKey,
  chargeOf,
  ownerOfClaim,
  type PeerId,
  SLOTS,
  slotOf,
  slotShares
} from '@cairn/core'
import { shareWithSurplus } from '@cairn/core/internal'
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
  isAmongFriends: boolean
}

const KINDS = ['all', 'held'] as const
type Sums = Pick<Balances, (typeof KINDS)[number]>
const emptySums = (): Sums => ({ all: new Map(), held: new Map() })

/** Each owner's charge in the slots that this node held at its last count. */
export interface Charges {
  readonly byOwner: ReadonlyMap<PeerId, number>
  /** The fraction of all slots that those are. */
  readonly share: number
  /** The fraction that it holds now. */
  readonly currentShare: number
}

export interface HolderQuotas extends Pick<Quotas, 'admit'> {
  /** Undefined until they have been counted. */
  charges(): Promise<Charges | undefined>
}

export function createHolderQuotas(
  shell: () => Ports,
  { accounts, known, refusal, isAmongFriends }: HolderParts
): HolderQuotas {
  const isHeld = (slot: number): boolean => {
    const { id, core } = shell()
    return actingHolders(core.holders, slot, core.config.replicas).includes(id)
  }
  let countedPersons = -1
  const refresh = refresher(shell, {
    currentVersion: () => shell().core.holders.version + known.version(),
    isCountValid() {
      const balances = accounts.balances()
      if (balances === undefined || countedPersons !== known.version()) return false
      for (let slot = 0; slot < SLOTS; slot++) if (balances.isHeld(slot) !== isHeld(slot)) return false
      return true
    },
    async recount() {
      const persons = known.version()
      await accounts.recount(isHeld)
      countedPersons = persons
    }
  })
  const currentShare = (): number => {
    const { id, core } = shell()
    return slotShares(core.holders, core.config.replicas).get(id) ?? 0
  }
  /** Admitted, and not yet stored. */
  const reserved = emptySums()
  /** What was stored before the first count has ended. It stands in for the balances until then. */
  const uncounted = emptySums()
  const withReserved = (balances: Sums, kind: keyof Sums) => {
    const sums = new Map(balances[kind])
    for (const [owner, bytes] of reserved[kind]) addTo(sums, owner, bytes)
    return sums
  }
  return {
    async charges() {
      await refresh()
      const balances = accounts.balances()
      return balances && { byOwner: balances.held, share: balances.share, currentShare: currentShare() }
    },
    async admit(entries) {
      const blocks = entries.filter(({ bytes }) => bytes !== undefined)
      const refused = new Map<BlockKey, string>()
      const admitted = emptySums()
      const release = (): void => {
        for (const kind of KINDS) {
          for (const [owner, bytes] of admitted[kind]) {
            addTo(reserved[kind], owner, -bytes)
            if (accounts.balances() === undefined) addTo(uncounted[kind], owner, bytes)
          }
        }
      }
      if (blocks.length === 0) return { refused, release }
      const refreshed = refresh()
      if (accounts.balances() === undefined) await refreshed
      const payers = await accounts.payers(blocks.map(({ key }) => key))
      const shareNow = currentShare()
      const balances = accounts.balances() ?? { ...uncounted, isHeld, share: shareNow }
      const charged = { all: withReserved(balances, 'all'), held: withReserved(balances, 'held') }
      const share = Math.max(balances.share, shareNow)
      const whyRefused = refusal()
      const whyNotOutside = (slot: number, owner: PeerId, charge: number): string | undefined => {
        const allowed = shareWithSurplus({ isAmongFriends, isHeldNow: isHeld(slot), share })
        return (
          whyRefused({ charged: charged.held, share: balances.share }, owner, 0) ??
          whyRefused({ charged: charged.all, share: allowed }, owner, charge)
        )
      }
      for (const [i, { key, claims, bytes, uncompressedSize }] of blocks.entries()) {
        const claim = claims.find(({ live }) => live)
        const owner = claim && ownerOfClaim(claim.proof)
        if (owner === undefined || payers[i]?.has(owner)) continue
        const charge = chargeOf(uncompressedSize ?? (bytes as Uint8Array).length)
        const isCounted = balances.isHeld(slotOf(key))
        const why = isCounted
          ? whyRefused({ charged: charged.held, share: balances.share }, owner, charge)
          : whyNotOutside(slotOf(key), owner, charge)
        if (why !== undefined) {
          refused.set(key, why)
          continue
        }
        for (const sums of [charged, reserved, admitted]) {
          addTo(sums.all, owner, charge)
          if (isCounted) addTo(sums.held, owner, charge)
        }
      }
      return { refused, release }
    }
  }
}

interface Counter {
  /** Rises with each change that a recount may depend on. */
  currentVersion(): number
  /** Whether such changes have left this node's slots and the persons alone, as a peer's sleep does. */
  isCountValid(): boolean
  recount(): Promise<void>
}

/** Returns a function that starts a recount if one is due, and waits briefly for it. */
function refresher(
  shell: () => Ports,
  { currentVersion, isCountValid, recount }: Counter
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
    const mayRecount = waiting === undefined && performance.now() >= last.earliestMs
    if (mayRecount && version !== last.version && isCountValid()) last.version = version
    if (performance.now() >= (version === last.version ? last.latestMs : last.earliestMs))
      waiting ??= Promise.race([shell().during(run(version)), delay(RECOUNT_WAIT_MS, 0, { ref: false })])
    await waiting
  }
}
