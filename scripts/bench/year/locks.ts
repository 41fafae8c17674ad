/** The locks on a holder's disk. A lock ends 14 days after the holder has learned of its successor. */
import { CID } from 'multiformats/cid'
import { fileCallsOf } from '../../../test/simulation/machine/file-calls.ts'
import { wallClockMs } from '../../../test/simulation/machine/machine.ts'
import { DATA_DIRECTORY, type Host } from '../../../test/simulation/scenario/host.ts'
import { HOUR } from '../../../test/simulation/scenario/simulate.ts'

const LOCK_MS = 14 * 24 * HOUR

interface LockFile {
  /** The clock of the locks, and the wall clock at the same moment. */
  readonly nowMs: number
  readonly wallMs: number
  readonly chains: readonly { locks: readonly { statement: string; learnedMs: number }[] }[]
}

/** Returns a test of whether the state with a root is locked now. */
export function locksOn(holder: Host): (root: string) => boolean {
  const file: LockFile = JSON.parse(`${fileCallsOf(holder).readFile(`${DATA_DIRECTORY}/locks.json`)}`)
  const nowMs = file.nowMs + wallClockMs(holder.machine) - file.wallMs
  const inForce = file.chains.flatMap(({ locks }) =>
    locks.filter((_, i) => locks.slice(i + 1).every(({ learnedMs }) => nowMs < learnedMs + LOCK_MS))
  )
  const statements = inForce.map(({ statement }) => Buffer.from(statement, 'base64'))
  return (root) => statements.some((statement) => statement.includes(Buffer.from(CID.parse(root).bytes)))
}
