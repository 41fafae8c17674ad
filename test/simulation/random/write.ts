/** A write in a random run. Any write may fail; the oracle checks the successful ones. */
import type { Version } from '../oracle/history.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { SECOND } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import type { Run } from './run.ts'

/** A write that cannot succeed fails once the missing nodes are detected. */
const FAILURE_MS_MAX = 45 * SECOND

/** Who writes, and the step that does so. */
export interface Writer {
  readonly run: Run
  readonly host: Host
  readonly label: string
}

export function mustSucceed({ isCalm, fillers }: Run): boolean {
  return isCalm && fillers.length === 0
}

/** The step's label as one word, for a name or title. */
export function wordOf({ label }: Writer): string {
  return label.replace(/\W+/g, '-')
}

/** @param send resolves to the copies that its acknowledgement stands for, or to undefined without one */
export async function write(
  { run, host, label }: Writer,
  target: string,
  content: Version['content'],
  send: () => PromiseLike<number | undefined>
): Promise<void> {
  const version = { label, content }
  run.oracle.beginWrite(target, version)
  const { scheduler } = run.sim.world
  const startedMs = scheduler.nowMs
  const promised = await send()
  if (promised === undefined && scheduler.nowMs - startedMs > FAILURE_MS_MAX)
    throw new Violation(
      'fail closed',
      `a write to ${target} failed only after ${(scheduler.nowMs - startedMs) / SECOND} s`
    )
  if (promised === undefined && content !== undefined && mustSucceed(run))
    throw new Violation('a sound network is available', `${target} could not be written`)
  if (promised !== undefined)
    run.oracle.acknowledge(target, version, promised, {
      side: host === run.splitOff,
      isAlone: host.machine.line.isCut
    })
}

/** Runs a command that removes a name or an object. Resolves to its output if it succeeds. */
export async function remove(writer: Writer, target: string, line: string): Promise<string | undefined> {
  let output: string | undefined
  await write(writer, target, undefined, async () => {
    const { exit, stdout } = await tryCommand(writer.host, line)
    if (exit === 0) output = stdout
    return exit === 0 ? 0 : undefined
  })
  return output
}

/** A failed connection or library call leaves the outcome unknown. A failed check is not caught here. */
export function attempt<T>({ sim }: Run, operation: PromiseLike<T>): PromiseLike<T | undefined> {
  return operation.then(undefined, (error: Error) => void sim.record(`  failed: ${error.message}`))
}
