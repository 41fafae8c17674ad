/**
 * Seeks and syncs per operation on a modelled spinning disk (`spinning/disk-model.ts`), and the rate of
 * repair between nodes that have such disks. Rates are shares of the disk's sequential rate.
 *
 * Run: npm run bench -- spinning [--mib 256] [--only store|repair]
 */
import './spinning/mount.ts'
import { flagsOf } from './flags.ts'
import { MIB } from './inputs.ts'
import { BYTES_PER_MS, type Costs } from './spinning/disk-model.ts'
import { measureOperations } from './spinning/operations.ts'
import { measureRepair } from './spinning/repair.ts'

const SMALL_BYTES = 4_096
const { mib, only } = flagsOf({ mib: 256, only: undefined })
if (only !== undefined && only !== 'store' && only !== 'repair')
  throw new Error(`--only must be store or repair, not ${only}`)

function printRow(name: string, { seeks, syncs }: Costs, bytes: number, ms: number): void {
  const cells = [seeks, syncs, ms.toFixed(0), (bytes / BYTES_PER_MS / ms).toFixed(2)]
  console.log(`  ${name.padEnd(24)}${cells.map((cell) => String(cell).padStart(8)).join('')}`)
}

function printHead(title: string): void {
  console.log(
    `${title.padEnd(26)}${['seeks', 'syncs', 'ms', 'rate'].map((cell) => cell.padStart(8)).join('')}`
  )
}

// Batches as a node receives them: a full frame of a file, and concurrent small objects.
const loads = [
  { title: '1 MiB blocks', blocks: mib, blockBytes: MIB, batch: 3, capacity: 4 * mib * MIB },
  { title: '4 KiB blocks', blocks: 32 * mib, blockBytes: SMALL_BYTES, batch: 16, capacity: (mib * MIB) / 2 }
]
for (const load of only === 'repair' ? [] : loads) {
  printHead(load.title)
  for (const [name, costs] of Object.entries(await measureOperations(load)))
    printRow(`${name} ${costs.blocks}`, costs, costs.blocks * load.blockBytes, costs.busyMs)
}
for (const sources of only === 'store' ? [] : [2, 1]) {
  const repair = await measureRepair({ sources, mib })
  printHead(`repair of ${mib} MiB from ${sources}`)
  for (const costs of repair.sources) printRow('source', costs, costs.readBytes, costs.busyMs)
  printRow('new node', repair.target, repair.bytes, repair.target.busyMs)
  printRow('start to end', repair.target, repair.bytes, repair.elapsedMs)
}
