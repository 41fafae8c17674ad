/** Two commands at once. If both change one name, either may be the last, until a read shows which. */
import { readFolder } from './folders.ts'
import { secondWriter } from './second-machine.ts'
import type { Work } from './steps.ts'
import { playWork } from './work.ts'
import type { Writer } from './write.ts'

const nameChangedBy = (work: Work): string | undefined =>
  work.type === 'put' || work.type === 'remove' ? work.name : undefined

export async function playOverlapping(
  writer: Writer,
  first: Work,
  beside: { work: Work; afterMs: number }
): Promise<void> {
  const { run, host, label } = writer
  const { oracle, sim } = run
  const second = (await secondWriter(writer)) ?? { run, host, label: `${label}, second command` }
  // One machine has only one copy of the folder.
  if (second.host === host && beside.work.type === 'put') return await playWork(writer, first)
  const delayed = () => sim.world.scheduler.sleep(beside.afterMs).then(() => playWork(second, beside.work))
  const both = () => Promise.all([playWork(writer, first), delayed()])
  const name = nameChangedBy(first)
  if (name === undefined || name !== nameChangedBy(beside.work)) return void (await both())
  await oracle.historyOf(name).concurrently(both)
  if (beside.work.type === 'remove') oracle.nameStates.release(name)
  else oracle.nameStates.mayHaveSwapped(name)
  await readFolder(run, host, name)
}
