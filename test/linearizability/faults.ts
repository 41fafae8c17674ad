/**
 * Fault injection in rounds. A round combines a network fault with a fault of a process or a change of
 * membership, and ends with everything healed. Faults may take away every quorum, but never a disk.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { pick, type Random, shuffle } from '@cairn/core'
import { between } from '../support/cuts.ts'
import { eventually } from '../support/eventually.ts'
import { buried, clientOf, kill, met, signal } from '../support/nodes.ts'
import {
  type Cluster,
  insist,
  members,
  nodeOn,
  prepareHome,
  REPAIR_DELAY_MS,
  SETTLE_MS,
  start
} from './cluster.ts'

export const NETWORK_FAULTS = ['one-way', 'link', 'bridge', 'partition'] as const
export const NODE_FAULTS = ['pause', 'kill', 'kill-several', 'join', 'leave'] as const

export type NetworkFault = (typeof NETWORK_FAULTS)[number]
export type NodeFault = (typeof NODE_FAULTS)[number]
export type Round = readonly [NetworkFault | undefined, NodeFault]

const MEMBERS_MIN = 3
/** Range of a round's duration, from shorter than failure detection to longer. A partition adds to it. */
const [HOLD_MS_MIN, HOLD_MS_MAX] = [1_500, 6_000]

/** A random round that is possible with the present members. */
export function drawRound(cluster: Cluster, random: Random): Round {
  const { length } = members(cluster)
  const possible = NODE_FAULTS.filter(
    (fault) =>
      (fault !== 'join' || length < cluster.hub.machines.length) &&
      (fault !== 'leave' || length > MEMBERS_MIN)
  )
  const network = NETWORK_FAULTS[pick(random, NETWORK_FAULTS.length)] as NetworkFault
  return [network, possible[pick(random, possible.length)] as NodeFault]
}

export async function runRound(
  cluster: Cluster,
  [network, fault]: Round,
  { random, log }: { random: Random; log: (event: string) => void }
): Promise<void> {
  const order = shuffle(random, members(cluster))
  const sides = split(order, random)
  const links = network === undefined ? [] : linksCutBy(network, sides)
  const all = order.map((machine) => nodeOn(cluster, machine))
  const logged = all.map(({ events }) => events.length)
  log(`${network ?? 'no cut'}: ${links.map(({ from, to }) => `${from}>${to}`).join(' ')}`)
  cluster.hub.drop(links)
  if (network === 'partition') {
    const minority = sides[0].map((machine) => nodeOn(cluster, machine).name)
    await eventually('the majority declares the minority dead', SETTLE_MS, () => {
      const dead = buried(all, logged)
      return minority.every((name) => dead.some((line) => line.endsWith(`: ${name}`))) ? true : undefined
    })
    await wait(REPAIR_DELAY_MS) // the duration of the fault, like every wait in this file
  }
  const holdMs = HOLD_MS_MIN + pick(random, HOLD_MS_MAX - HOLD_MS_MIN)
  const leadMs = pick(random, holdMs / 2)
  await wait(leadMs)
  const victims = shuffle(random, [...order]).slice(0, fault === 'kill-several' ? 2 + pick(random, 4) : 1)
  log(`${fault}: ${victims.join(' ')}`)
  const end = await begin(cluster, fault, victims)
  await wait(holdMs - leadMs)
  // Half of the nodes come back while the network is still cut.
  const healsFirst = fault === 'join' || fault === 'leave' || pick(random, 2) === 0
  if (healsFirst) cluster.hub.drop([])
  await end()
  if (!healsFirst) await wait(HOLD_MS_MIN)
  cluster.hub.drop([])
  log('healed')
  await met(
    members(cluster).map((machine) => nodeOn(cluster, machine)),
    SETTLE_MS
  )
}

type Sides = readonly [minority: number[], rest: number[]]

function split(order: readonly number[], random: Random): Sides {
  const few = 1 + pick(random, Math.floor(order.length / 2))
  return [order.slice(0, few), order.slice(few)]
}

function linksCutBy(fault: NetworkFault, [few, rest]: Sides): { from: number; to: number }[] {
  const apart = (here: number[], there: number[]) => [...between(here, there), ...between(there, here)]
  switch (fault) {
    case 'one-way':
      return between(few, rest)
    case 'link':
      return apart(few.slice(0, 1), rest.slice(0, 1))
    case 'bridge':
      return apart(few, rest.slice(1))
    case 'partition':
      return apart(few, rest)
  }
}

/** Starts the fault, and returns a function that ends it. */
async function begin(cluster: Cluster, fault: NodeFault, victims: number[]): Promise<() => Promise<unknown>> {
  const nodes = victims.map((machine) => nodeOn(cluster, machine))
  switch (fault) {
    case 'pause':
      signal(nodes, 'SIGSTOP')
      return async () => signal(nodes, 'SIGCONT')
    case 'kill':
    case 'kill-several':
      await kill(nodes)
      return () =>
        Promise.all(victims.map((machine) => start(cluster, machine, nodeOn(cluster, machine).name)))
    case 'join':
      return inBackground(joinThrough(cluster, victims[0] as number))
    case 'leave':
      return inBackground(leave(cluster, victims[0] as number))
  }
}

function inBackground(work: Promise<void>): () => Promise<void> {
  work.catch(() => {}) // thrown when the fault ends
  return () => work
}

async function joinThrough(cluster: Cluster, inviter: number): Promise<void> {
  const machine = cluster.hub.machines.findIndex((_, i) => cluster.nodes[i] === undefined)
  const invite = await clientOf([nodeOn(cluster, inviter)]).invite()
  await start(cluster, machine, await prepareHome(cluster, machine), invite)
}

async function leave(cluster: Cluster, machine: number): Promise<void> {
  const node = nodeOn(cluster, machine)
  await insist(`${node.name} leaves`, async () => node.alive() && clientOf([node]).admin.leave())
  await eventually(`${node.name} exits`, SETTLE_MS, () => (node.alive() ? undefined : true))
  cluster.nodes[machine] = undefined
}
