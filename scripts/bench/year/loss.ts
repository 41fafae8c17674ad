/**
 * The repair of a lost disk, timed from the hour at which its machine counts as gone. The calendar sometimes
 * waits for a backup, so the repair and its bound both count the hours that were played.
 */
import { type Block, COPIES } from './disks.ts'
import { sum } from './meter.ts'
import { leastRepairHours, type Shortage } from './repair-bound.ts'

export interface Repair {
  readonly bytes: number
  readonly hours: number
  readonly leastHours: number
  readonly isComplete: boolean
}

const isShort = (block: Block | undefined): boolean => block !== undefined && block.sources.length < COPIES

export class RepairWatch {
  /** The blocks of the lost disk that are still retained, and still lack copies. */
  blocksLeft: number
  readonly #keys: readonly string[]
  readonly #shortages: readonly Shortage[]
  readonly #startHours: number
  /** The machines that were on in each played hour. */
  readonly #online: (readonly string[])[] = []

  constructor(lostKeys: readonly string[], blocks: ReadonlyMap<string, Block>, playedHours: number) {
    this.#keys = lostKeys.filter((key) => isShort(blocks.get(key)))
    this.#shortages = this.#keys.map((key) => {
      const { bytes, sources } = blocks.get(key)!
      return { sources, bytes: bytes * (COPIES - sources.length) }
    })
    this.#startHours = playedHours
    this.blocksLeft = this.#keys.length
  }

  /** @param online the machines that have been on since the last call */
  record(blocks: ReadonlyMap<string, Block>, playedHours: number, online: readonly string[]): void {
    while (this.#online.length < Math.round(playedHours - this.#startHours)) this.#online.push(online)
    this.blocksLeft = this.#keys.filter((key) => isShort(blocks.get(key))).length
  }

  /** The bound of an unfinished repair supposes that the played hours repeat. */
  result(bytesPerHour: number): Repair {
    const hours = this.#online.length
    const onlineAt = (hour: number) => this.#online[hour % hours] ?? []
    return {
      bytes: sum(this.#shortages.map(({ bytes }) => bytes)),
      hours,
      leastHours: leastRepairHours(this.#shortages, onlineAt, bytesPerHour),
      isComplete: this.blocksLeft === 0
    }
  }
}
