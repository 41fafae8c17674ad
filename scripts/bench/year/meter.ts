/** Counts of work, taken below the nodes: on the simulated lines, files and LevelDBs. */
import type { Host } from '../../../test/simulation/scenario/host.ts'

export const FOLDER = '/data'

export interface Cost {
  /** Distinct files of the folder that is backed up. */
  readonly filesRead: number
  readonly bytesSent: number
  /** Read calls on the segments of the block store. */
  readonly blockReads: number
  readonly rowsRead: number
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

/** The payload that has crossed any line. Both of its ends have counted it. */
export const bytesBetween = (hosts: readonly Host[]): number =>
  sum(hosts.map(({ machine }) => machine.traffic.bytes)) / 2

/** The work of these hosts until `work` ends. The bytes are those that any of their lines carries. */
export async function costOf(hosts: readonly Host[], work: () => Promise<unknown>): Promise<Cost> {
  const files = new Set<string>()
  let blockReads = 0
  const bytes = () => (hosts.length === 1 ? 2 : 1) * bytesBetween(hosts)
  const rows = () => sum(hosts.map(({ machine }) => machine.rowsRead))
  const before = { bytes: bytes(), rows: rows() }
  for (const { machine } of hosts)
    machine.onRead = (path) => {
      if (path.startsWith(`${FOLDER}/`)) files.add(path)
      else if (path.endsWith('.car')) blockReads++
    }
  await work()
  for (const { machine } of hosts) delete machine.onRead
  return {
    filesRead: files.size,
    bytesSent: bytes() - before.bytes,
    blockReads,
    rowsRead: rows() - before.rows
  }
}
