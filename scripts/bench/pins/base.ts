/**
 * The network on which a fill is based. Real requests store its blocks, the pins that a run looks up by CID,
 * and the records that the fill imitates. It stays in its directory, because a node takes a copy of its store
 * for a restored one.
 */
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, carOf, fileBlocks } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import type { PeerId } from '@cairn/core'
import { freePorts } from '../daemons.ts'
import { BLOCK_BYTES } from '../large-fill.ts'
import { progress } from '../mark/report.ts'
import { NODES, withCluster } from './cluster.ts'

/** The blocks that the filled pins share. */
const LEAVES = 10_000
const DESCRIPTION_FILE = 'network.json'
export const REMOVED_NAME = 'removed-name'

export interface Base {
  readonly directory: string
  readonly ports: number[]
  readonly network: string
  readonly owner: PeerId
  /** The root of a pinned file, and its leaves. */
  readonly file: string
  readonly leaves: string[]
  /** The roots of titled pins, each with a block and claims of its own. */
  readonly samples: string[]
}

/** Creates and fills a network, unless the directory has it from an earlier run. */
export async function keptBase(directory: string, samples: number, fill: (base: Base) => Promise<void>) {
  const path = join(directory, DESCRIPTION_FILE)
  if (existsSync(path)) return { ...JSON.parse(await readFile(path, 'utf8')), directory } as Base
  const base = await createBase(directory, samples)
  await fill(base)
  await writeFile(path, JSON.stringify(base))
  return base
}

/** Replaces the directory. The nodes are stopped afterwards. */
export async function createBase(directory: string, count: number): Promise<Base> {
  progress(`creating a network in ${directory}`)
  await rm(directory, { recursive: true, force: true })
  const ports = await freePorts(NODES.length)
  return await withCluster({ directory, ports }, async (cluster) => {
    const { client } = await cluster.start(0)
    const env = { CAIRN_JOIN: await client.invite() }
    for (const index of NODES.slice(1)) await cluster.start(index, env)
    await cluster.untilMet()
    const { id: network, owner } = (await client.node()).network
    if (owner === undefined) throw new RangeError('the network is not private')
    const { file, leaves } = await putLeaves(client)
    const samples: string[] = []
    for (let i = 0; i < count; i++) samples.push(await putPin(client, `sample-${i}`))
    await client.refs.set(REMOVED_NAME, samples[0] as string)
    await client.refs.rm(REMOVED_NAME)
    await cluster.untilQuiet(2)
    return { directory, ports, network, owner, file, leaves, samples }
  })
}

/** Puts and pins one tiny block that only this title has. */
export async function putPin(client: Client, title: string): Promise<string> {
  return `${(await client.put(title, { name: title })).cid}`
}

async function putLeaves(client: Client): Promise<Pick<Base, 'file' | 'leaves'>> {
  const content = Array.from({ length: LEAVES }, (_, i) => `${i}`.padStart(BLOCK_BYTES)).join('')
  const all: Block[] = []
  for await (const { cid, bytes } of fileBlocks([Buffer.from(content)], { chunkBytes: BLOCK_BYTES }))
    all.push({ cid, bytes: Uint8Array.from(bytes) })
  const { cid: root } = all.at(-1) as Block
  await client.car.import(carOf([root], all))
  const leaves = all.filter(({ bytes }) => bytes.length === BLOCK_BYTES).map(({ cid }) => `${cid}`)
  return { file: `${root}`, leaves }
}
