/** Updates of a name that upload nothing: rollbacks, and `ref set` to the content of another name. */
import type { Content } from '../oracle/census.ts'
import { tryCommand } from './commands.ts'
import { EXIT } from './exit-codes.ts'
import { isEverybodyOn } from './run.ts'
import { FOLDERS, type RefWork } from './steps.ts'
import { type Writer, write } from './write.ts'

/** These commands report no count, but each block must be somewhere. */
const COPIES = 1

export function playRefWork(writer: Writer, { type, name }: RefWork): Promise<void> {
  return type === 'rollback' ? rollBack(writer, name) : pointToOther(writer, name)
}

function recordState({ run, label }: Writer, name: string, content: Content): number {
  run.oracle.nameStates.acknowledge(name, label, content, { isRecordReplicated: isEverybodyOn(run) })
  return COPIES
}

/** It may be refused, because the state may have been collected. Only its result says which state that is. */
async function rollBack(writer: Writer, name: string): Promise<void> {
  const { oracle } = writer.run
  const history = oracle.histories.get(name)
  if (history === undefined) return
  oracle.nameStates.beginUpdate(name)
  const { exit, stdout } = await tryCommand(writer.host, `ref rollback ${name} --json`)
  const content = exit === 0 ? history.contentWith(JSON.parse(stdout).root) : undefined
  if (content !== undefined)
    await write(writer, name, { ...content }, async () => recordState(writer, name, content))
  else if (exit !== EXIT.notFound) history.mayRevert()
}

function pointToOther(writer: Writer, name: string): Promise<void> {
  const source = FOLDERS.find((other) => other !== name)!
  const set = async (root: string) => (await tryCommand(writer.host, `ref set ${name} ${root}`)).exit === 0
  return pointTo(writer, { name, source }, set)
}

/** Points a name to the content of `source`, if that has any. @param set resolves to true if it succeeds */
export async function pointTo(
  writer: Writer,
  { name, source }: { name: string; source: string },
  set: (root: string) => Promise<boolean>
): Promise<void> {
  const { run } = writer
  const content = run.oracle.histories.get(source)?.current.content
  if (content?.root === undefined) return
  const { root } = content
  run.folders.set(name, content)
  run.oracle.nameStates.beginUpdate(name)
  await write(writer, name, { ...content }, async () =>
    (await set(root)) ? recordState(writer, name, content) : undefined
  )
}
