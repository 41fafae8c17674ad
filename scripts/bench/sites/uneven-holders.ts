/** A workload of the sites benchmark: a node without blocks reads from holders with unequal uplinks. */
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { run, until } from '../daemons.ts'
import { MIB } from '../inputs.ts'
import { cairnAt, type Deployment } from './clusters.ts'
import type { Line, Site } from './emulator.ts'
import { time, transferSeconds, type Workload } from './workloads.ts'

const UPLINKS_MBIT = [20, 10, 2]
const READER = UPLINKS_MBIT.length

export function unevenHolders(line: Line, scale: number): Workload {
  const bytes = Math.ceil(100 * MIB * scale)
  const sumMbit = UPLINKS_MBIT.reduce((a, b) => a + b)
  const limitSeconds = transferSeconds(bytes, Math.min(line.downMbit, sumMbit))
  return {
    lines: [...UPLINKS_MBIT.map((upMbit) => ({ ...line, upMbit })), line],
    isCairnOnly: true,
    rows: [
      [
        `get of ${bytes / MIB} MiB from holders with uplinks of ${UPLINKS_MBIT.join(', ')} Mbit/s`,
        time(limitSeconds)
      ]
    ],
    async measure(cluster) {
      const [input, output] = [join(cluster.directory, 'input'), join(cluster.directory, 'output')]
      await writeFile(input, randomBytes(bytes))
      await restartWithoutSpace(cluster, READER)
      await run(...cairnAt(cluster, 0, 'put', input, '--name', 'file'))
      const startedMs = performance.now()
      await run(...cairnAt(cluster, READER, 'get', 'file', '-o', output))
      const seconds = (performance.now() - startedMs) / 1_000
      await run('cmp', [input, output])
      return [`${time(seconds)}, ${(limitSeconds / seconds).toFixed(2)} of the links`]
    }
  }
}

async function restartWithoutSpace(cluster: Deployment, k: number): Promise<void> {
  const { sites, daemons } = cluster
  await run(...cairnAt(cluster, k, 'stop'))
  const flags = ['--listen', `${(sites[k] as Site).address}:4001`, '--while-pid', `${process.pid}`]
  await daemons.start(...cairnAt(cluster, k, 'start', '--capacity', '0', ...flags))
  for (const site of [k, 0]) {
    await until('the reader is back', async () => {
      const { alive } = JSON.parse(await run(...cairnAt(cluster, site, '--json', 'status')))
      if (alive !== sites.length) throw new Error(`${alive} are online`)
    })
  }
}
