/** Network faults: symmetric, one-way and bridged partitions, flapping links and packet loss. */
import { setTimeout as wait } from 'node:timers/promises'
import type { Hub } from './hub.ts'

export type Cut = 'halves' | 'one-way' | 'bridge' | 'flapping' | 'lossy'

/** How long a flapping link stays down or up. */
const FLAP_MS = 1_000
const LOSSY_PERCENT = 30

/** All directed links from one group to another. */
export const between = (here: readonly number[], there: readonly number[]) =>
  here.flatMap((from) => there.map((to) => ({ from, to })))

const apart = (here: readonly number[], there: readonly number[]) => [
  ...between(here, there),
  ...between(there, here)
]

/** Separates the first one or two machines from the rest. Returns a function that heals the fault. */
export function cut(net: Hub, kind: Cut, machines: readonly number[]): () => Promise<void> {
  const [few, rest] = [machines.slice(0, 2), machines.slice(2)]
  const [one, others] = [machines.slice(0, 1), machines.slice(1)]
  const full = async (): Promise<void> => net.drop([])
  switch (kind) {
    case 'halves':
      net.drop(apart(few, rest))
      return full
    case 'one-way':
      net.drop(between(one, others))
      return full
    case 'bridge':
      net.drop(apart(few, machines.slice(3)))
      return full
    case 'flapping':
      return flap(net, apart(few, rest))
    case 'lossy':
      net.drop(apart(one, others).map((rule) => ({ ...rule, percent: LOSSY_PERCENT })))
      return full
  }
}

function flap(net: Hub, rules: Parameters<Hub['drop']>[0]): () => Promise<void> {
  let over = false
  const flapping = (async () => {
    for (let on = true; !over; on = !on) {
      net.drop(on ? rules : [])
      await wait(FLAP_MS)
    }
  })()
  return async () => {
    over = true
    await flapping
    net.drop([])
  }
}
