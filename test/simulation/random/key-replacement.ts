/**
 * `key replace` among friends. The machine keeps the blocks that it stores, and the old phrase keeps its
 * data.
 */
import type { Content } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { untilConnected } from '../scenario/network.ts'
import { isSaved, send } from './folders.ts'
import { collectEverywhere } from './retention.ts'
import { membersOf, type Run } from './run.ts'
import { CATCH_UP_MS } from './settle.ts'
import { BACKUP } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { drawFiles } from './user-folder.ts'

/** The node is stopped first, because a simulated command cannot start it in the background. */
export async function replaceKey(run: Run, host: Host): Promise<void> {
  await host.shutDown()
  host.machine.isOn = true
  await host.cairn('key replace --yes')
  await host.start('start')
  await untilConnected(run.sim, membersOf(run))
  await run.sim.sleep(CATCH_UP_MS)
}

/**
 * A backup of the same name begins, prunes and is removed. None of that may touch the states of the old
 * phrase.
 */
export async function useNewKey(run: Run, host: Host): Promise<void> {
  for (const label of ['first with a new key', 'second with a new key']) {
    const content: Content = { files: drawFiles(label, ['letter']), isEncrypted: true }
    updateFolder(host, `/${BACKUP}`, content.files)
    const { exit } = await send(
      { run, host, label },
      `backup /${BACKUP} --name ${BACKUP} --keep-last 1`,
      content
    )
    if (!isSaved(exit) && run.fillers.length === 0 && run.network.fullPercent === undefined)
      throw new Violation('a sound network is available', `a backup with a new key exited with ${exit}`)
  }
  await host.cairn(`backup rm ${BACKUP} --permanent`, { exit: 'any' })
  await collectEverywhere(run)
  run.oracle.checkCopies()
}
