/**
 * Witness panel selection: one seated member per address range, drawn by hashing the member's id with the
 * range. A member cannot choose its witnesses. Grinding keys does not help unless its accomplices can fill
 * two thirds of a panel; the simulator measures how many ranges that takes.
 */
import type { PeerId } from '../base/block.ts'
import { draw, hashId } from '../placement/rendezvous.ts'
import type { SeatRules } from './rules.ts'

/** The member that represents an address range, and the range's hash seed. */
export interface Witness {
  readonly id: PeerId
  readonly range: string
  readonly seed: number
}

/** @param seated oldest first. The first live member of each range is its witness. */
export function witnessesAmong(
  seated: Iterable<readonly [PeerId, { readonly range: string }]>,
  isOnline: (id: PeerId) => boolean
): Witness[] {
  const found = new Map<string, Witness>()
  for (const [id, { range }] of seated) {
    if (!found.has(range) && isOnline(id)) found.set(range, { id, range, seed: hashId(range).low })
  }
  return [...found.values()]
}

/** A member's panel: the configured number of witnesses, or all if there are fewer. */
export function panelOf(
  id: PeerId,
  witnesses: readonly Witness[],
  { witnesses: wanted }: SeatRules
): PeerId[] {
  const { low, high } = hashId(id)
  const panel: { witness: Witness; drawn: number }[] = []
  for (const witness of witnesses) {
    if (witness.id === id) continue
    const drawn = draw(low, high, witness.seed)
    const last = panel[wanted - 1]
    if (last !== undefined && drawn >= last.drawn) continue
    let at = Math.min(panel.length, wanted - 1)
    for (; at > 0 && drawn < (panel[at - 1] as { drawn: number }).drawn; at--) {
      panel[at] = panel[at - 1] as { witness: Witness; drawn: number }
    }
    panel[at] = { witness, drawn }
  }
  return panel.map(({ witness }) => witness.id)
}

/** The quorum of a panel: two thirds. */
export function quorumOf(panel: readonly PeerId[]): number {
  return Math.ceil((2 * panel.length) / 3)
}
