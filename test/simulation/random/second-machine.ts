/**
 * Backups of one name from two machines of one person. In a private network any other node is such a machine.
 * Among friends, the third node becomes one by `key recover` when it is first needed.
 */
import type { Host } from '../scenario/host.ts'
import { playFolderWork, readFolder } from './folders.ts'
import { nextRunning, type Run } from './run.ts'
import { BACKUP, type SecondMachineWork } from './steps.ts'
import type { Writer } from './write.ts'

export async function playSecondMachineWork(writer: Writer, work: SecondMachineWork): Promise<void> {
  const { run, host, label } = writer
  const other = run.network.kind === 'private' ? nextRunning(run, host) : await siblingOf(run)
  if (other === undefined || other === host) return
  const second = { run, host: other, label: `${label}, second machine` }
  if (work.type === 'backup-elsewhere') return await backUp(second)
  const delayed = run.sim.world.scheduler.sleep(work.afterMs).then(() => backUp(second))
  await run.oracle.historyOf(BACKUP).concurrently(() => Promise.all([backUp(writer), delayed]))
  if (host.isRunning) await readFolder(run, host, BACKUP)
}

async function backUp(writer: Writer): Promise<void> {
  if (writer.host.isRunning) await playFolderWork(writer, { type: 'backup', change: 'one-file' })
}

/** Undefined while that machine is off, or cannot recover the key. */
async function siblingOf(run: Run): Promise<Host | undefined> {
  const { host } = run.roles[2]!
  if (!host.isRunning) return undefined
  if (run.sibling?.host !== host || !run.sibling.isReady) {
    const { exit } = await host.cairn('key recover', { stdin: run.phrase, exit: 'any' })
    run.sibling = { host, isReady: exit === 0 }
  }
  return run.sibling.isReady ? host : undefined
}
