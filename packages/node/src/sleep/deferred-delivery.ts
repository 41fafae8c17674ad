/** The delivery of deferred claims and tombstones (`deferred-claims.ts`), once a holder can store them. */
import { keyOf } from '@cairn/blocks'
import { type BlockKey, CairnError, type PeerId, reachableHolders, slotOf } from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { ListedCopies } from '../shell/sleep.ts'
import type { Claimant } from '../shell/uploads.ts'
import { listedCopies } from './copies.ts'
import {
  areAllHoldersAsleep,
  type DeferredClaims,
  isListed,
  isLive,
  type Journal
} from './deferred-claims.ts'
import type { InventoryTable } from './inventory-table.ts'

type DeliveryDeps = Pick<Shell, 'id' | 'core' | 'crypto' | 'uploads' | 'claimer' | 'siblings'>

/** The result sends what can be sent now. It throws the first failure, whose journal stays. */
export function createDelivery(
  shell: DeliveryDeps,
  table: InventoryTable,
  deferred: DeferredClaims
): () => Promise<void> {
  /** A block that no node lists any more is lost, and needs no claim. */
  const deliverClaims = async (name: string, journal: Journal): Promise<void> => {
    const copies = [...(await listedCopies(shell, table, journal.keys))]
    const reachable = copies.filter(([, { isOnline }]) => isOnline).map(([key]) => key)
    const missed = reachable.length === 0 ? [] : await send(shell, { ...journal, keys: reachable })
    const left = copies.filter(([, one]) => !one.isOnline && isListed(one)).map(([key]) => key)
    await deferred.retain(name, journal, [...left, ...missed])
  }
  const deliverTombstones = async (name: string, journal: Journal): Promise<void> => {
    const copies = await listedCopies(shell, table, journal.keys)
    const isOutOfReach = (key: BlockKey): boolean => {
      const listed = copies.get(key) as ListedCopies
      if (!isListed(listed)) return areAllHoldersAsleep(shell.core.holders, key, journal.replicas)
      const holders = reachableHolders(shell.core.holders, slotOf(key), journal.replicas)
      return !listed.online.some((id) => holders.includes(id))
    }
    const { due = [], left = [] } = Object.groupBy(journal.keys, (key) =>
      deferred.hasClaimOn(key) || isOutOfReach(key) ? 'left' : 'due'
    )
    if (due.length > 0) await send(shell, { ...journal, keys: due })
    await deferred.retain(name, journal, left)
  }
  const deliver = coalesce(async () => {
    const failures: unknown[] = []
    const claimsFirst = [...deferred.journals].sort(([, a], [, b]) => Number(isLive(b)) - Number(isLive(a)))
    for (const [name, journal] of claimsFirst)
      await (isLive(journal) ? deliverClaims : deliverTombstones)(name, journal).catch((error) =>
        failures.push(error)
      )
    if (failures.length > 0) throw failures[0]
  })
  return () => deliver('')
}

/**
 * Returns the blocks that too few of the nodes in reach have. It sends no bytes: the copies exist, and the
 * nodes that have them may only just be waking.
 */
async function send(
  shell: DeliveryDeps,
  { upload, replicas, claimants, keys }: Journal
): Promise<BlockKey[]> {
  const [claim, ...otherClaims] = claimants.map((one) => claimantOf(shell, one)) as [Claimant, ...Claimant[]]
  const options = { replicas, ack: 'quorum', claim, otherClaims } as const
  const { absent } = await shell.uploads.claim(upload, keys, options)
  return absent.map(keyOf)
}

function claimantOf(shell: DeliveryDeps, stored: Journal['claimants'][0]): Claimant {
  const by = ownKey(shell, stored.by as PeerId)
  if (by === undefined) throw new CairnError('NOT_FOUND', `this node has no key of ${stored.by}`)
  return { ...stored, by } as Claimant
}
