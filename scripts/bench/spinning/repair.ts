/**
 * Repair between real nodes in this process, each on a modelled disk: an empty node joins and fetches a file.
 * Group commit depends on how long a sync takes, so here the disks do delay their calls, in virtual
 * time.
 */
import './mount.ts'
import { openAsBlob } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CairnNode, createNode } from '@cairn/node'
import { eventually } from '../../../test/support/eventually.ts'
import { MIB, writeRandom } from '../inputs.ts'
import type { Costs } from './disk-model.ts'
import { type Mounted, mount } from './mount.ts'
import { VirtualClock } from './virtual-clock.ts'

/** A cache that holds as small a share of the data as that of a real node. */
const CACHE_BYTES = MIB / 2
const TIMEOUT_MS = 600_000

export interface Repair {
  sources: Costs[]
  target: Costs
  bytes: number
  /** Modelled time during which any disk was busy. */
  elapsedMs: number
}

export async function measureRepair(load: { sources: number; mib: number }): Promise<Repair> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-spinning-'))
  const nodes: CairnNode[] = []
  const mounts: Mounted[] = []
  const add = async (): Promise<CairnNode> => {
    const home = join(folder, String(nodes.length))
    const mounted = mount(home)
    const network =
      nodes[0] === undefined ? { create: { replicas: load.sources + 1 } } : { join: nodes[0].invite() }
    const node = await createNode({ home, ...network })
    mounts.push(mounted)
    nodes.push(node)
    return node
  }
  const holds = (node: CairnNode, bytes: number) =>
    eventually(`${node.name} holds the file`, TIMEOUT_MS, async () => {
      return (await node.client.node()).usage.bytes >= bytes || undefined
    })
  try {
    while (nodes.length < load.sources) await add()
    const bytes = load.mib * MIB
    await writeRandom(join(folder, 'file'), load.mib)
    await (nodes[0] as CairnNode).client.put(await openAsBlob(join(folder, 'file')))
    for (const node of nodes) await holds(node, bytes)
    const target = await add()
    const clock = new VirtualClock()
    for (const mounted of mounts) {
      mounted.disk.reset(CACHE_BYTES)
      mounted.clock = clock
    }
    await holds(target, bytes)
    const sources = mounts.map(({ disk }) => ({ ...disk.costs }))
    return { target: sources.pop() as Costs, sources, bytes, elapsedMs: clock.nowMs }
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
    await rm(folder, { recursive: true })
  }
}
