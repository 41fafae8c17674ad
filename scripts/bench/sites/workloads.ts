/** The workloads of the sites benchmark. Each runs in a new cluster, by default at its first site. */
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { run, until } from '../daemons.ts'
import { MIB } from '../inputs.ts'
import type { Endpoint } from '../s3-client.ts'
import { median, quantile } from '../statistics.ts'
import { cairnAt, type Deployment } from './clusters.ts'
import type { Line, Site } from './emulator.ts'
import type { Load, LoadResult } from './load.ts'
import { plainTcpSeconds } from './plain-tcp.ts'

type Cluster = Deployment & { endpoint: Endpoint }

export interface Workload {
  lines: Line[]
  /** Whether site `k` is behind NAT. */
  isHome?(k: number): boolean
  /** It uses the `cairn` command, or NAT. */
  isCairnOnly?: true
  /** Each row's title, and the best result that the line allows. */
  rows: [title: string, limit: string][]
  /** Returns one cell for each row. */
  measure(cluster: Cluster): Promise<string[]>
  /** Measures what the lines carry without any system. Returns an addition to the limit of each row. */
  baseline?: (deployment: Deployment) => Promise<string[]>
}

const LOAD = fileURLToPath(new URL('load.ts', import.meta.url))
/** The share of a full packet that is TCP payload. */
const PAYLOAD_SHARE = 1_448 / 1_500
/** An uplink is quiet once it sends less than this in a second. Copies may follow the acknowledgement. */
const QUIET_BYTES = 20_000
const QUIET_WAIT_S_MAX = 120

export const time = (seconds: number): string => `${seconds.toFixed(seconds < 10 ? 2 : 1)} s`
const amount = (value: number): string => value.toLocaleString('en-US')
export const transferSeconds = (bytes: number, mbit: number): number =>
  (8 * bytes) / PAYLOAD_SHARE / (1e6 * mbit)
const copies = (count: number, line: Line): Line[] => Array<Line>(count).fill(line)
const failures = (count: number): string => (count > 0 ? `; ${count} failed` : '')

/** `scale` multiplies the amount of data. */
export const WORKLOADS: Readonly<Record<string, (line: Line, scale: number) => Workload>> = {
  upload(line, scale) {
    const [count, bytes] = [10, Math.ceil(8 * MIB * scale)]
    return {
      lines: copies(5, line),
      rows: [
        [`ten PUTs of ${amount(bytes / MIB)} MiB at once`, time(transferSeconds(count * bytes, line.upMbit))],
        ['bytes uploaded per byte of object data', (1 / PAYLOAD_SHARE).toFixed(2)],
        ['small requests meanwhile: median, slowest', time(line.rttMs / 1_000)]
      ],
      async measure(cluster) {
        const site = cluster.sites[0] as Site
        const before = site.sentBytes()
        const { seconds, large, small, errors } = await load(cluster, {
          count,
          clients: count,
          bytes,
          withSmall: true
        })
        const share = transferSeconds(large.length * bytes, line.upMbit) / seconds
        const failed = count - large.length
        return [
          `${time(seconds)}, ${share.toFixed(2)} of the link${failures(failed)}`,
          (((await sentWhenQuiet(site)) - before) / count / bytes).toFixed(2),
          `${time(median(small))}, ${time(quantile(small, 1))}${failures(errors.length - failed)}`
        ]
      }
    }
  },
  backup(line, scale) {
    const [count, bytes, upMbit] = [10, Math.ceil(3e6 * scale), 5]
    return {
      lines: [{ ...line, upMbit, downMbit: 50 }, ...copies(4, line)],
      isCairnOnly: true,
      rows: [
        [
          `backup of ${amount((count * bytes) / 1e6)} MB over ${upMbit} Mbit/s`,
          time(transferSeconds(count * bytes, upMbit))
        ]
      ],
      async measure(cluster) {
        const input = await writeFiles(cluster, count, bytes, (i) => `${i}.jpg`)
        return [await timeCommand(cluster, 0, 'backup', input, '--name', 'photos')]
      }
    }
  },
  'slow-site'(line, scale) {
    const [count, bytes] = [Math.ceil(64 * scale), 100_000]
    return {
      lines: [line, line, { ...line, upMbit: 1, downMbit: 4 }],
      rows: [
        [
          'one of three sites has 1 Mbit/s: median PUT of 100 kB at another',
          time(line.rttMs / 1_000 + transferSeconds(bytes, line.upMbit))
        ]
      ],
      async measure(cluster) {
        const { large, errors } = await load(cluster, { count, clients: 4, bytes })
        return [time(median(large)) + failures(errors.length)]
      }
    }
  },
  files(line, scale) {
    const [count, bytes, levels] = [Math.ceil(3_000 * scale), 1_000, 4]
    const limit = (mbit: number, trips: number) =>
      time(transferSeconds(count * bytes, mbit) + (trips * line.rttMs) / 1_000)
    return {
      lines: copies(5, line),
      isCairnOnly: true,
      rows: [
        [`put of ${amount(count)} files of 1 kB`, limit(line.upMbit, 2)],
        ['get of them at another site', limit(Math.min(line.downMbit, 4 * line.upMbit), levels)]
      ],
      async measure(cluster) {
        const input = await writeFiles(cluster, count, bytes, (i) => `${i % 30}/${i % 7}/${i}`)
        const output = join(cluster.directory, 'output')
        const put = await timeCommand(cluster, 0, 'put', input, '--name', 'files')
        const get = await timeCommand(cluster, 1, 'get', 'files', '-o', output)
        await run('diff', ['-rq', input, output])
        return [put, get]
      }
    }
  },
  homes(line, scale) {
    const [count, bytes] = [10, Math.ceil(8 * MIB * scale)]
    return {
      lines: copies(5, line).map((one, k) => ({ ...one, address: `11.${k}.0.1` })),
      isHome: (k) => k > 0,
      isCairnOnly: true,
      rows: [
        [
          `four homes behind NAT and a server: ten PUTs of ${amount(bytes / MIB)} MiB in a home`,
          time(transferSeconds(count * bytes, line.upMbit))
        ]
      ],
      async measure(cluster) {
        await untilPunched(cluster)
        const { seconds, errors } = await load(cluster, { count, clients: count, bytes }, 1)
        return [time(seconds) + failures(errors.length)]
      }
    }
  },
  loss(line, scale) {
    const [count, bytes] = [4, Math.ceil(4 * MIB * scale)]
    return {
      lines: copies(5, { ...line, loss: 0.01 }),
      rows: [
        [
          `1 % packet loss: four PUTs of ${amount(bytes / MIB)} MiB at once`,
          time(transferSeconds(count * bytes, line.upMbit))
        ]
      ],
      async measure(cluster) {
        const { seconds, errors } = await load(cluster, { count, clients: count, bytes })
        return [time(seconds) + failures(errors.length)]
      },
      async baseline({ sites, daemons }) {
        const [from, to] = sites as [Site, Site]
        return [`one plain TCP connection: ${time(await plainTcpSeconds(from, to, daemons, count * bytes))}`]
      }
    }
  }
}

async function load(
  { sites, endpoint }: Cluster,
  options: Omit<Load, 'endpoint'>,
  site = 0
): Promise<LoadResult> {
  const args = [...process.execArgv, LOAD, JSON.stringify({ ...options, endpoint })]
  const result = JSON.parse(await run(...(sites[site] as Site).command(process.execPath, args))) as LoadResult
  for (const error of result.errors) console.error(error)
  return result
}

/** Homes begin on their relay, whose line would limit the first transfers. */
async function untilPunched(cluster: Cluster): Promise<void> {
  const otherHomes = cluster.sites.length - 2
  for (let k = 1; k < cluster.sites.length; k++) {
    await until('the homes have punched', async () => {
      const peers = await run(...cairnAt(cluster, k, 'peers'))
      if (peers.match(/ punched /g)?.length !== otherHomes) throw new Error(peers)
    })
  }
}

async function timeCommand(cluster: Cluster, site: number, ...args: string[]): Promise<string> {
  const startedMs = performance.now()
  await run(...cairnAt(cluster, site, ...args))
  return time((performance.now() - startedMs) / 1_000)
}

async function writeFiles(
  { directory }: Cluster,
  count: number,
  bytes: number,
  pathOf: (i: number) => string
) {
  const input = join(directory, 'input')
  for (let i = 0; i < count; i++) {
    const path = join(input, pathOf(i))
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, randomBytes(bytes))
  }
  return input
}

async function sentWhenQuiet({ sentBytes }: Site): Promise<number> {
  for (let seconds = 0; seconds < QUIET_WAIT_S_MAX; seconds++) {
    const before = sentBytes()
    await wait(1_000)
    if (sentBytes() - before < QUIET_BYTES) break
  }
  return sentBytes()
}
