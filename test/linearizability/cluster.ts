/** A private network that serves S3, with each node on a machine of its own and one shared encryption key. */
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { S3Key } from '@cairn/client'
import { CairnError } from '@cairn/core'
import type { Endpoint } from '../../scripts/bench/s3-client.ts'
import { eventually } from '../support/eventually.ts'
import type { Hub } from '../support/hub.ts'
import { clientOf, met, type Node, type World } from '../support/nodes.ts'

export const REPAIR_DELAY_MS = 1_000
/** Deadline for anything that must succeed once no fault is active. */
export const SETTLE_MS = 90_000
/** Every machine has its own address, so all use the same ports. */
const [PEER_PORT, S3_PORT] = [4001, 7480]

export interface Cluster {
  readonly world: World
  readonly hub: Hub
  /** The node on each machine, also while it is down. */
  readonly nodes: (Node | undefined)[]
  /** Every process ever started, for its log. */
  readonly processes: Node[]
  readonly key: S3Key
}

type Site = Omit<Cluster, 'key'>

/** Whether buckets that are created through this machine are encrypted. */
export const encrypts = (machine: number): boolean => machine % 2 === 0

/** The machines that have a node. */
export const members = ({ nodes }: Site): number[] => nodes.flatMap((node, i) => (node ? [i] : []))

export const nodeOn = ({ nodes }: Site, machine: number): Node => nodes[machine] as Node

export function endpointOf({ hub, key }: Cluster, machine: number): Endpoint {
  return { url: `http://${hub.machines[machine]?.address}:${S3_PORT}`, id: key.id, secret: key.secret }
}

export async function startCluster(world: World, hub: Hub, size: number): Promise<Cluster> {
  const site: Site = { world, hub, nodes: [], processes: [] }
  await start(site, 0, await prepareHome(site, 0))
  const founder = clientOf([nodeOn(site, 0)])
  // An encrypting node creates the encryption key, and then a private S3 key.
  const key = await eventually('the first S3 key exists', SETTLE_MS, async () => {
    return (await founder.admin.s3Keys.list())[0]
  })
  const invite = await founder.invite()
  const others = Array.from({ length: size - 1 }, (_, i) => i + 1)
  await Promise.all(others.map(async (i) => start(site, i, await prepareHome(site, i), invite)))
  await met(site.processes)
  return { ...site, key }
}

let homes = 0

/** Creates a data directory with the founder's encryption key, and returns its name. */
export async function prepareHome({ world, processes: [founder] }: Site, machine: number): Promise<string> {
  const name = `m${machine}-${homes++}`
  const home = join(world.folder, name)
  await mkdir(join(home, 'keys'), { recursive: true, mode: 0o700 })
  await writeFile(join(home, 'cairn.toml'), `encrypt = ${encrypts(machine)}\n`)
  if (founder !== undefined)
    await copyFile(join(founder.home, 'keys', 'secret'), join(home, 'keys', 'secret'))
  return name
}

export async function start(site: Site, machine: number, home: string, invite?: string): Promise<void> {
  const { name: netns, address } = site.hub.machines[machine] as Hub['machines'][0]
  const flags = [
    ...['--listen', `${address}:${PEER_PORT}`, '--host', address, '--name', home],
    ...['--s3', '--s3-port', `${S3_PORT}`, '--repair-delay', `${REPAIR_DELAY_MS}ms`]
  ]
  const options = { netns, flags, ...(invite === undefined ? {} : { join: invite }) }
  // A join gives up after ten seconds, which an overloaded machine can exceed.
  const node = await eventually(`${home} starts`, SETTLE_MS, (report) =>
    site.world.start(home, options).catch((error: Error) => {
      if (invite === undefined || !error.message.includes('"code":"UNREACHABLE"')) throw error
      return void report(error.message)
    })
  )
  site.nodes[machine] = node
  site.processes.push(node)
}

/** Repeats a request that the network may refuse while it recovers from a fault. */
export async function insist(what: string, request: () => Promise<unknown>): Promise<void> {
  await eventually(what, SETTLE_MS, async (report) => {
    try {
      await request()
      return true
    } catch (error) {
      if (!CairnError.is(error)) throw error
      return void report(error.message)
    }
  })
}
