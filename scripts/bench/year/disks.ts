/** A census of the disks, on or off. It parses their segments, and asks no node. */
import { takeCensus } from '../../../test/simulation/oracle/census.ts'
import { storedBlocks } from '../../../test/simulation/oracle/stored-blocks.ts'
import { DATA_DIRECTORY, type Host } from '../../../test/simulation/scenario/host.ts'
import { sum } from './meter.ts'
import type { Person } from './person.ts'

export const COPIES = 3

export interface Block {
  readonly bytes: number
  /** The machines that have it. */
  readonly sources: readonly string[]
}

/** The blocks of all retained states, by key. */
export function retainedBlocks(hosts: readonly Host[], people: readonly Person[]): Map<string, Block> {
  const census = takeCensus(hosts)
  const sizes = new Map(hosts.flatMap(({ machine }) => [...storedBlocks(machine.disk)]))
  const states = people.flatMap(({ retained }) => retained)
  const keys = new Set(states.flatMap(({ root }) => census.blocksOf({ files: {}, root })))
  const blockOf = (key: string) => ({ bytes: sizes.get(key)?.length ?? 0, sources: census.storesWith(key) })
  return new Map([...keys].map((key) => [key, blockOf(key)]))
}

export interface Usage {
  /** The mean number of copies of a retained byte. */
  readonly copies: number
  /** The share of each capacity that its segments take, garbage included. */
  readonly fullness: readonly number[]
  /** The shares of all capacities that retained blocks take, and other blocks that are not yet deleted. */
  readonly retained: number
  readonly uncollected: number
}

export function usageOf(hosts: readonly Host[], people: readonly Person[], capacity: number): Usage {
  const blocks = [...retainedBlocks(hosts, people).values()]
  const stored = sum(blocks.map(({ bytes, sources }) => bytes * sources.length))
  const all = sum(
    hosts.flatMap(({ machine }) => [...storedBlocks(machine.disk).values()].map(({ length }) => length))
  )
  return {
    copies: stored / sum(blocks.map(({ bytes }) => bytes)),
    fullness: fullnessOf(hosts, capacity),
    retained: stored / (hosts.length * capacity),
    uncollected: (all - stored) / (hosts.length * capacity)
  }
}

export function fullnessOf(hosts: readonly Host[], capacity: number): number[] {
  return hosts.map(({ machine }) => {
    const files = [...(machine.disk.lookup(`${DATA_DIRECTORY}/store`)?.entries ?? [])]
    return sum(files.map(([name, { size }]) => (name.endsWith('.car') ? size : 0))) / capacity
  })
}

const percent = (share: number): number => Math.round(100 * share)

export const usageText = ({ copies, fullness, retained, uncollected }: Usage): string =>
  `${copies.toFixed(2)}; disks ${fullness.map(percent).join(', ')} % full, ` +
  `with ${percent(retained)} % retained and ${percent(uncollected)} % uncollected`
