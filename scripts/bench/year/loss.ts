/** The repair of a lost disk, timed from the hour at which its machine counts as gone. */
import { type Block, COPIES } from './disks.ts'
import { sum } from './meter.ts'
import { leastRepairHours } from './repair-bound.ts'

export interface Repair {
  /** The blocks of the lost disk that lacked copies at the start. */
  readonly keys: readonly string[]
  readonly startHour: number
  readonly bytes: number
  readonly leastHours: number
  /** Undefined until it has ended. */
  hours?: number
}

const isShort = (block: Block | undefined): boolean => block !== undefined && block.sources.length < COPIES

export function startRepair(
  lostKeys: readonly string[],
  blocks: ReadonlyMap<string, Block>,
  links: { startHour: number; onlineAt(hour: number): string[]; bytesPerHour: number }
): Repair {
  const { startHour, onlineAt, bytesPerHour } = links
  const keys = lostKeys.filter((key) => isShort(blocks.get(key)))
  const shortages = keys.map((key) => {
    const { bytes, sources } = blocks.get(key)!
    return { sources, bytes: bytes * (COPIES - sources.length) }
  })
  const leastHours = leastRepairHours(shortages, (hour) => onlineAt(startHour + hour), bytesPerHour)
  return { keys, startHour, bytes: sum(shortages.map(({ bytes }) => bytes)), leastHours }
}

/** The number of its blocks that are still retained, and still lack copies. */
export function blocksLeft({ keys }: Repair, blocks: ReadonlyMap<string, Block>): number {
  return keys.filter((key) => isShort(blocks.get(key))).length
}
