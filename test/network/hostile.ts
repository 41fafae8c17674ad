/**
 * Resource limits against hostile peers. A test peer attacks a real node over loopback; the test measures the
 * cost to the node and checks that it keeps serving others. It has a CPU core of its own, which the node's
 * rate limits assume.
 */
// limit: 300 s
// campaign
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { encodeMessage } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { flood, intrude, phantoms } from '../../packages/node/test/support/intruder.ts'
import { sampleOf } from '../support/campaign.ts'
import { clientOf, met, type Node, withNodes } from '../support/nodes.ts'

const IS_LINUX = process.platform === 'linux'
const WHY_NOT = 'SKIPPED: what a node costs is read from /proc, which is Linux'
const FLOOD_MS = sampleOf(2_500, 5_000)
/** Clock ticks per second in `/proc`, the same on every Linux. */
const TICKS_A_SECOND = 100

interface Cost {
  /** Fraction of one core, from 0 to 1. */
  cpu: number
  /** Memory growth in MiB. */
  grownMib: number
}

const cpuS = ({ pid }: Node): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND
}
const rssMib = ({ pid }: Node): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/** Measures the cost of an attack to a node, which must keep responding throughout. */
async function costOf(
  node: Node,
  attack: (isOver: () => boolean) => Promise<void>,
  isInventing = false
): Promise<Cost> {
  const before = { cpu: cpuS(node), rss: rssMib(node), ms: performance.now() }
  let isOver = false
  let highest = before.rss
  const attacking = attack(() => isOver)
  while (performance.now() - before.ms < FLOOD_MS) {
    const client = clientOf([node])
    // `status` gives every member 10 ms to answer, which is minutes for a table full of invented ones.
    if (isInventing) assert.is((await client.node()).id, node.id)
    else assert.ok((await client.status()).alive > 0)
    highest = Math.max(highest, rssMib(node))
    await wait(200)
  }
  const cpu = (cpuS(node) - before.cpu) / ((performance.now() - before.ms) / 1_000)
  isOver = true
  await attacking
  return { cpu, grownMib: highest - before.rss }
}

const hostile = suite('hostile peers')

/** Memory limit per hostile peer, including uncollected garbage. */
const GROWN_MIB_MAX = 150
/** A node in a private network can invent members up to the size of the membership table. */
const INVENTED_GROWN_MIB_MAX = 450

function expectCheap(what: string, { cpu, grownMib }: Cost, mostMib = GROWN_MIB_MAX): void {
  const reported = `${what}: ${Math.round(100 * cpu)} % of a core, ${Math.round(grownMib)} MiB more`
  console.log(reported)
  assert.ok(grownMib < mostMib, reported)
}

hostile(
  'floods of garbage, gossip, invented members and unread requests have a bounded cost',
  withNodes(async ({ network }) => {
    if (!IS_LINUX) return console.log(WHY_NOT)
    const [node] = await network(1)
    if (node === undefined) throw new Error('one node was started')
    const intruder = await intrude(node, await clientOf([node]).invite({ lifetimeMs: Infinity }))
    const news = () => encodeMessage({ type: 'news', rumours: phantoms(100) })
    const ping = encodeMessage({ type: 'ping', seq: 1, digest: { a: 1, b: 1 }, rumours: [] })
    const floods: [string, Uint8Array[], number?][] = [
      ['nonsense', [new Uint8Array(60_000).fill(255)]],
      ['small messages', [encodeMessage({ type: 'probed', seq: 1, reached: true })]],
      ['the same news', [news()]],
      ['questions whose answers are not read', [ping]],
      // More than a node verifies of one peer's signatures during the flood.
      ['invented members', Array.from({ length: 40 }, news), INVENTED_GROWN_MIB_MAX]
    ]
    try {
      for (const [what, frames, mostMib] of floods) {
        const isInventing = what === 'invented members'
        expectCheap(
          what,
          await costOf(node, (isOver) => flood(intruder, frames, isOver), isInventing),
          mostMib
        )
      }
    } finally {
      await intruder[Symbol.asyncDispose]()
    }
  })
)

hostile(
  'hundreds of half-open connections do not prevent other nodes from joining',
  withNodes(async ({ network, start }) => {
    if (!IS_LINUX) return console.log(WHY_NOT)
    const [node] = await network(1)
    if (node === undefined) throw new Error('one node was started')
    const port = Number(/tcp\/(\d+)/.exec(node.addresses[0] ?? '')?.[1])
    const sockets: Socket[] = []
    let isOver = false
    const open = async () => {
      while (!isOver) {
        // A different host from the joining node's. All of 127.0.0.0/8 is loopback.
        const socket = connect({ port, host: '127.0.0.1', localAddress: '127.0.0.2' })
        sockets.push(socket.on('error', () => {}))
        await wait(5)
      }
    }
    const opening = open()
    try {
      expectCheap('half-open connections', await costOf(node, async () => {}))
      const other = await start('other', { join: await clientOf([node]).invite() })
      await met([node, other])
    } finally {
      isOver = true
      await opening
      for (const socket of sockets) socket.destroy()
    }
  })
)

hostile.run()
