/**
 * Conditional updates in a random run. Each names the sequence that the previous one has returned, however
 * many faults, and so changes of voters, lie between them. It must succeed unless somebody has written the
 * name since. A condition that a write has overtaken must fail, even if that write kept the root.
 */
import type { Version } from '../oracle/history.ts'
import { Violation } from '../oracle/violation.ts'
import { tryCommand } from './commands.ts'
import { EXIT } from './exit-codes.ts'
import { pointTo } from './refs.ts'
import { CONDITIONAL, FOLDERS } from './steps.ts'
import { mustSucceed, type Writer } from './write.ts'

interface RefRow {
  readonly owner: string
  readonly epoch: number
  readonly sequence: number
  readonly root?: string
  readonly metadata: Readonly<Record<string, string>>
}

/** The last conditional update, if it was acknowledged. */
export interface ConditionalUpdate {
  readonly ifSequence: number
  readonly result: RefRow
  readonly version: Version
}

/** Whether neither another step nor a recovery has changed the name, and no lost disk has set it back. */
function isUnwritten({ run }: Writer, { result, version }: ConditionalUpdate, now: RefRow): boolean {
  const stateOf = ({ owner, epoch, root, metadata: { 'last-write': _, ...metadata } }: RefRow) =>
    JSON.stringify([owner, epoch, root, metadata])
  const isSameVersion = run.oracle.historyOf(CONDITIONAL).current === version
  return isSameVersion && now.sequence >= result.sequence && stateOf(now) === stateOf(result)
}

/** It sets the root that the name has, so the oracle's history holds whatever the outcome. */
async function checkRefused({ host }: Writer, { ifSequence, result }: ConditionalUpdate): Promise<void> {
  const { exit } = await tryCommand(host, `ref set ${CONDITIONAL} ${result.root} --if-seq ${ifSequence}`)
  if (exit === 0)
    throw new Violation('a write fails a condition', `--if-seq ${ifSequence} holds after ${result.sequence}`)
}

export async function updateIfUnchanged(writer: Writer): Promise<void> {
  const { run, host } = writer
  const read = await tryCommand(host, `ref get ${CONDITIONAL} --latest --json`)
  if (read.exit !== 0 && read.exit !== EXIT.notFound) return
  const now: RefRow | undefined = read.exit === 0 ? JSON.parse(read.stdout) : undefined
  const { conditionalUpdate: last } = run
  const unwritten = last && now && isUnwritten(writer, last, now) ? last : undefined
  if (unwritten !== undefined) await checkRefused(writer, unwritten)

  const ifSequence = (unwritten?.result ?? now)?.sequence ?? 0
  run.conditionalUpdate = undefined
  let result: RefRow | undefined
  await pointTo(writer, { name: CONDITIONAL, source: FOLDERS[0]! }, async (root) => {
    const { exit, stdout } = await tryCommand(
      host,
      `ref set ${CONDITIONAL} ${root} --if-seq ${ifSequence} --json`
    )
    if (stdout.includes('REF_STALE') && mustSucceed(run))
      throw new Violation('only a write fails a condition', `--if-seq ${ifSequence} has failed: ${stdout}`)
    result = exit === 0 ? JSON.parse(stdout) : undefined
    return exit === 0
  })
  if (result !== undefined)
    run.conditionalUpdate = { ifSequence, result, version: run.oracle.historyOf(CONDITIONAL).current }
}
