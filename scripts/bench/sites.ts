/**
 * Nodes at different sites, behind emulated links: Cairn beside Garage and the limit of the link. It prints a
 * Markdown table.
 *
 * Run: npm run bench -- sites [--rows upload,backup,slow-site,files,homes,loss,uneven-holders]
 *   [--only cairn,garage] [--scale 1] [--up MBIT] [--down MBIT] [--rtt MS] [--queue MS] [--loss PERCENT]
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDaemons } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { type Deployment, SYSTEMS } from './sites/clusters.ts'
import { useCubic } from './sites/congestion.ts'
import { type Site, withSites } from './sites/emulator.ts'
import { behindNat, HOME_ADDRESS } from './sites/nat.ts'
import { unevenHolders } from './sites/uneven-holders.ts'
import { WORKLOADS, type Workload } from './sites/workloads.ts'

const { rows, only, scale, up, down, rtt, queue, loss } = flagsOf({
  rows: undefined,
  only: undefined,
  scale: 1,
  up: 20,
  down: 100,
  rtt: 100,
  queue: 100,
  loss: 0
})
if (!(Math.min(scale, up, down) > 0 && Math.min(rtt, queue, loss) >= 0))
  throw new Error(
    '--scale, --up and --down must be numbers above 0, and --rtt, --queue and --loss at least 0'
  )
const line = { upMbit: up, downMbit: down, rttMs: rtt, queueMs: queue, loss: loss / 100 }
const byRow = { ...WORKLOADS, 'uneven-holders': unevenHolders }
const workloads = pick('--rows', rows, Object.entries(byRow)).map((create) => create(line, scale))
const systems: typeof SYSTEMS = []
const titles: string[] = []
for (const system of pick(
  '--only',
  only,
  SYSTEMS.map((one) => [one.name.toLowerCase(), one])
)) {
  try {
    titles.push(`${system.name} ${await system.version()}`)
    systems.push(system)
  } catch (error) {
    if (only !== undefined || (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    console.error(`${system.name} is not on the PATH, and is left out`)
  }
}

console.log(
  `Unless stated, five sites ${rtt} ms apart with ${up} Mbit/s up and ${down} down, ` +
    `a queue of ${queue} ms and ${loss} % loss. TCP uses CUBIC.\n`
)
const header = ['', ...titles, 'limit of the link']
printRow(header)
printRow(header.map(() => '---'))
for (const workload of workloads) {
  const columns: string[][] = []
  for (const system of systems)
    columns.push(workload.isCairnOnly && system.name !== 'Cairn' ? [] : await measure(workload, system))
  const baselines = workload.baseline ? await deploy(workload, workload.baseline) : []
  for (const [i, [title, limit]] of workload.rows.entries())
    printRow([
      title,
      ...columns.map((cells) => cells[i] ?? ''),
      [limit, baselines[i] ?? []].flat().join('; ')
    ])
}

function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

function pick<T>(flag: string, list: string | undefined, entries: [string, T][]): T[] {
  const known = new Map(entries)
  return (list?.split(',') ?? [...known.keys()]).map((name) => {
    const value = known.get(name)
    if (value === undefined) throw new Error(`${flag} takes ${[...known.keys()].join(', ')}, not ${name}`)
    return value
  })
}

function measure(workload: Workload, { start }: (typeof SYSTEMS)[number]): Promise<string[]> {
  return deploy(workload, async (deployment) => {
    const endpoint = await start(deployment)
    await deployment.daemons.idle()
    return await workload.measure({ ...deployment, endpoint })
  })
}

/** Builds the sites of a workload, for the duration of `use`. */
function deploy(workload: Workload, use: (deployment: Deployment) => Promise<string[]>): Promise<string[]> {
  return withSites(workload.lines, async (emulated) => {
    const directory = await mkdtemp(join(tmpdir(), 'cairn-sites-'))
    const daemons = createDaemons(directory)
    try {
      const sites: Site[] = []
      for (const [k, site] of emulated.entries()) sites.push(workload.isHome?.(k) ? await asHome(site) : site)
      for (const site of sites) await useCubic(site)
      return await use({ sites, directory, daemons })
    } catch (error) {
      console.error(error)
      process.exitCode = 1
      return workload.rows.map(() => 'failed')
    } finally {
      await daemons.close()
      await rm(directory, { recursive: true })
    }
  })
}

async function asHome(site: Site): Promise<Site> {
  const { pid, command } = await behindNat(site, 'ordinary')
  return { ...site, pid, command, address: HOME_ADDRESS }
}
