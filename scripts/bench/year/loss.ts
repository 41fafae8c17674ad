/** The repair of a lost disk, timed from the hour at which its machine counts as gone. */
import { type Block, COPIES } from './disks.ts'
import { sum } from './meter.ts'
import { leastRepairHours } from './repair-bound.ts'

export interface Repair {
  /** The blocks of the lost disk that lacked copies at the start. */
  readonly keys: readonly string[]
  /** The clock's played hours at the start. */
  readonly playedHours: number
  readonly bytes: number
  readonly leastHours: number
  /** The played hours since then, until it was complete. */
  hours: number
  isComplete: boolean
}

const isShort = (block: Block | undefined): boolean => block !== undefined && block.sources.length < COPIES

export function startRepair(
  lostKeys: readonly string[],
  blocks: ReadonlyMap<string, Block>,
  links: { startHour: number; playedHours: number; onlineAt(hour: number): string[]; bytesPerHour: number }
): Repair {
  const { startHour, playedHours, onlineAt, bytesPerHour } = links
  const keys = lostKeys.filter((key) => isShort(blocks.get(key)))
  const shortages = keys.map((key) => {
    const { bytes, sources } = blocks.get(key)!
    return { sources, bytes: bytes * (COPIES - sources.length) }
  })
  const leastHours = leastRepairHours(shortages, (hour) => onlineAt(startHour + hour), bytesPerHour)
  const bytes = sum(shortages.map((shortage) => shortage.bytes))
  return { keys, playedHours, bytes, leastHours, hours: 0, isComplete: false }
}

/** The number of its blocks that are still retained, and still lack copies. */
export function blocksLeft({ keys }: Repair, blocks: ReadonlyMap<string, Block>): number {
  return keys.filter((key) => isShort(blocks.get(key))).length
}
