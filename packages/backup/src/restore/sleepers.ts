/** The sleeping machines that have the blocks which a download could not read. */

import { type SleepingBlock, sleepingBlockOf } from '@cairn/core'
import type { MachinesToSwitchOn } from '../api/events.ts'

/** Limit on the distinct groups of holders. Twenty machines form 1,140 groups of three. */
const GROUPS_MAX = 2_048

export interface Sleepers {
  /** Records the error of a read, and returns whether its block is asleep. */
  add(error: unknown): boolean
  addBlock(block: SleepingBlock): void
  /** One block for each group of machines. */
  blocks(): SleepingBlock[]
  clear(): void
}

export function createSleepers(): Sleepers {
  const byGroup = new Map<string, SleepingBlock>()
  const addBlock = (block: SleepingBlock): void => {
    if (byGroup.size < GROUPS_MAX) byGroup.set(groupOf(block), block)
  }
  return {
    addBlock,
    add(error) {
      const block = sleepingBlockOf(error)
      if (block !== undefined) addBlock(block)
      return block !== undefined
    },
    blocks: () => [...byGroup.values()],
    clear: () => byGroup.clear()
  }
}

export const groupOf = ({ machines }: SleepingBlock): string => machines.toSorted().join()

/**
 * Greedy set cover: it takes the machine that is in the most groups, until no group is left. Any other that
 * is in the same groups would do as well, which matters when the first is lost and never returns.
 */
export function machinesFor(blocks: readonly SleepingBlock[]): MachinesToSwitchOn {
  const asleep = [...new Set(blocks.flatMap(({ machines }) => machines))].sort()
  const choices = new Map<string, string[]>()
  for (let left = blocks; left.length > 0;) {
    const without = (name: string) => left.filter(({ machines }) => !machines.includes(name))
    const best = asleep.reduce((one, other) => (without(other).length < without(one).length ? other : one))
    const covered = left.filter(({ machines }) => machines.includes(best))
    choices.set(
      best,
      asleep.filter((name) => covered.every(({ machines }) => machines.includes(name)))
    )
    left = without(best)
  }
  const switchOn = [...choices.keys()].sort()
  return { switchOn, oneOfEach: switchOn.map((name) => choices.get(name) ?? []), asleep }
}

/** Such as `ann or bob`, or `ann and either bob or cat (dan also has copies)`. */
export function machinesText({ oneOfEach, asleep }: MachinesToSwitchOn): string {
  const choice = (names: string[]): string =>
    (names.length > 1 && oneOfEach.length > 1 ? 'either ' : '') + listed(names, 'or')
  const needed = listed(oneOfEach.map(choice), 'and')
  const others = asleep.filter((name) => !oneOfEach.flat().includes(name))
  if (others.length === 0) return needed
  return `${needed} (${listed(others, 'and')} also ${others.length === 1 ? 'has' : 'have'} copies)`
}

const listed = (names: readonly string[], word: 'and' | 'or'): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} ${word} ${names.at(-1)}`
