/**
 * Machines of a household, each on a cable of its own (tbf in network namespaces): a file is put beside one
 * of three that keep all of it, and got beside a fourth that has nothing. How full the fullest cable was, and
 * how many cores each machine would need to fill one of 110 MB/s. Needs root, iproute2 and nftables.
 *
 * All machines share this one's processor, which may be too slow to fill a cable of 110 MB/s. The cores are
 * then told too high: the slower the cable, the fewer blocks are hashed side by side.
 *
 * Run: npm run bench -- cable [--cable 40] [--mib 512] [--rounds 3]
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Hub, hub } from '../../test/support/hub.ts'
import { type Node, withNodes } from '../../test/support/nodes.ts'
import { flagsOf } from './flags.ts'
import { MIB } from './inputs.ts'
import { cpuSecondsOf } from './processes.ts'
import { alive, runBeside, said } from './said.ts'
import { median } from './table.ts'

const KEEPERS = 3
/** What a gigabit cable carries of what is sent, MB/s. */
const GIGABIT_MBS = 110

const { cable, mib, rounds } = flagsOf({ cable: 40, mib: 512, rounds: 3 })

interface Done {
  cid: string
  bytes: number
  seconds: number
  cpuSeconds: number
}

interface Measured {
  /** How fast the file went, MB/s. */
  rate: number
  /** Which part of what it could carry the fullest cable carried, in its fuller direction. */
  full: number
  /**
   * How many cores each machine would need to fill a cable of 110 MB/s. The client's machine counts with its
   * client.
   */
  cores: number[]
}

/** How many bytes went out of a machine, and how many came in. */
function carried(name: string): number[] {
  const folder = '/sys/class/net/eth0/statistics'
  const command = ['netns', 'exec', name, 'cat', `${folder}/tx_bytes`, `${folder}/rx_bytes`]
  return execFileSync('ip', command, { encoding: 'utf8' }).trim().split('\n').map(Number)
}

async function measure(nodes: readonly Node[], at: Node, verb: string, what: string) {
  const look = () =>
    nodes.map((node) => ({ cpu: cpuSecondsOf(node.pid), bytes: carried(String(node.options.netns)) }))
  const before = look()
  const done = await runBeside<Done>(at, 'client-process.ts', [verb, what])
  const after = look()
  if (done.bytes !== mib * MIB) throw new Error(`${done.bytes} bytes`)
  const most = Math.max(
    ...after.flatMap(({ bytes }, i) => bytes.map((now, way) => now - Number(before[i]?.bytes[way])))
  )
  const full = most / 1e6 / (cable * done.seconds)
  const cores = after.map(({ cpu }, i) => {
    const own = cpu - Number(before[i]?.cpu) + (nodes[i] === at ? done.cpuSeconds : 0)
    return (own / (most / 1e6)) * GIGABIT_MBS
  })
  return { cid: done.cid, rate: done.bytes / 1e6 / done.seconds, full, cores }
}

const results: { put: Measured[]; get: Measured[] } = { put: [], get: [] }

async function play({ machines, slow }: Hub): Promise<void> {
  await withNodes(async (world) => {
    const start = (i: number, capacity: string, join?: string): Promise<Node> => {
      const { name, address } = machines[i] as (typeof machines)[0]
      const flags = ['--listen', `${address}:0`, '--host', address, '--free-reads', '--capacity', capacity]
      return world.start(`m${i}`, { netns: name, flags, ...(join === undefined ? {} : { join }) })
    }
    const first = await start(0, '4000GB')
    const invite = String((await said(first, 'invite')).invite)
    const nodes = [first]
    for (let i = 1; i < KEEPERS; i++) nodes.push(await start(i, '4000GB', invite))
    // so small beside the others that hardly any slot is its own
    nodes.push(await start(KEEPERS, '1GB', invite))
    await alive(first, nodes.length)
    for (let i = 0; i < nodes.length; i++) slow(i, 8_000 * cable)
    for (let round = 0; round < rounds; round++) {
      const path = join(world.folder, 'file')
      await writeFile(path, randomBytes(mib * MIB))
      const put = await measure(nodes, first, 'put', path)
      results.put.push(put)
      results.get.push(await measure(nodes, nodes.at(-1) as Node, 'get', put.cid))
    }
  })()
}

await hub(KEEPERS + 1, play)
for (const [verb, rows] of Object.entries(results)) {
  const of = (pick: (one: Measured) => number): number => median(rows.map(pick))
  const cores = rows[0]?.cores.map((_, i) => of((row) => row.cores[i] as number).toFixed(2)).join(', ')
  const rate = of((row) => row.rate).toFixed(1)
  const full = of((row) => row.full).toFixed(2)
  console.log(`${verb}: ${rate} MB/s, the fullest cable at ${full} of ${cable} MB/s`)
  console.log(`     cores to fill ${GIGABIT_MBS} MB/s, on each machine: ${cores}`)
}
