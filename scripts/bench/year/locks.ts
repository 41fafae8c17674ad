/** The locks on a holder's disk. A lock ends 14 days after the holder has learned of its successor. */
import { CID } from 'multiformats/cid'
import { fileCallsOf } from '../../../test/simulation/machine/file-calls.ts'
import { wallClockMs } from '../../../test/simulation/machine/machine.ts'
import { DATA_DIRECTORY, type Host } from '../../../test/simulation/scenario/host.ts'
import { HOUR } from '../../../test/simulation/scenario/simulate.ts'

const LOCK_MS = 14 * 24 * HOUR

interface LockFile {
  /** For each lock, the times on the nodes' wall clocks when the holder learned of it. */
  readonly chains: readonly { locks: readonly { statement: string; learned: Stamp }[] }[]
}

interface Stamp {
  readonly wallMs: Record<string, number>
}

/** Returns a test of whether the state with a root is locked now. All clocks of the benchmark are right. */
export function locksOn(holder: Host): (root: string) => boolean {
  const file: LockFile = JSON.parse(`${fileCallsOf(holder).readFile(`${DATA_DIRECTORY}/locks.json`)}`)
  const ageOf = ({ wallMs }: Stamp) => wallClockMs(holder.machine) - Math.min(...Object.values(wallMs))
  const inForce = file.chains.flatMap(({ locks }) =>
    locks.filter((_, i) => locks.slice(i + 1).every(({ learned }) => ageOf(learned) < LOCK_MS))
  )
  const statements = inForce.map(({ statement }) => Buffer.from(statement, 'base64'))
  return (root) => statements.some((statement) => statement.includes(Buffer.from(CID.parse(root).bytes)))
}
