/** `cairn backup rewrite|rm`: the commands that remove files from states, or a whole backup. */
import { createBackups } from '@cairn/backup'
import type { Command } from 'commander'
import { printChange } from '../output/changes.ts'
import { plural, safe } from '../output/format.ts'
import { GC_DELAY_NOTICE } from '../output/refs.ts'
import { confirm } from '../session/confirm.ts'
import type { Session } from '../session/session.ts'
import { reportRemovedStates } from './backup-locks.ts'
import { trashedText } from './rm-roots.ts'

export async function rewriteStates(session: Session, name: string, command: Command): Promise<void> {
  const { out } = session
  const {
    exclude,
    dryRun = false,
    yes = false
  } = command.opts<{ exclude: string[]; dryRun?: boolean; yes?: boolean }>()
  await createBackups(session).rewrite(name, {
    exclude,
    isDryRun: dryRun,
    onMatch: (path) => printChange(out, { path, what: 'removed' }),
    async confirm(consequence) {
      if (!yes) await confirm(session, consequence)
    },
    onRewritten: (change) =>
      out.result(
        change,
        () => `${change.root === undefined ? 'no longer kept:' : 'rewrote'} ${safe(change.title)}`
      )
  })
  if (dryRun) return
  out.info(GC_DELAY_NOTICE)
  await reportRemovedStates(session, (one) => one === name)
}

export async function remove(session: Session, name: string, command: Command): Promise<void> {
  const { out } = session
  const trashEntry = await createBackups(session).remove(name, {
    isPermanent: command.opts().permanent === true,
    onProgress: (done, total) => out.live.show(() => `${done} of ${plural(total, 'state')} removed`),
    onRemoved: (states) =>
      out.result(
        { name, states },
        () => `no longer kept: ${safe(name)}, and ${plural(states, 'state')} of it`
      )
  })
  if (trashEntry !== undefined) out.info(trashedText(trashEntry))
  else if ((await reportRemovedStates(session, (one) => one === name)) === 0) out.info(GC_DELAY_NOTICE)
}
