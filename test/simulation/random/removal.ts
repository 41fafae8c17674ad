/** The removal of everything that a random run has stored. What is then in the trash is left to expire. */
import type { Host } from '../scenario/host.ts'
import { EXIT } from './exit-codes.ts'
import { listTargets } from './listings.ts'
import { removeMirror } from './mirrors.ts'
import { deletionOf } from './objects.ts'
import { isMadeByUser, listPins, removePin } from './pins.ts'
import { checkRetained } from './retention.ts'
import { membersOf, type Run } from './run.ts'
import { namesOf } from './settle.ts'
import { FRIENDS_COPY } from './shared-content.ts'
import { BACKUP, VERSIONED_BUCKET } from './steps.ts'

const MAY_BE_ABSENT = { exit: [0, EXIT.notFound] }

/** The names go first, because pins, links and the other person's backup must not depend on them. */
export async function removeEverything(run: Run, host: Host): Promise<void> {
  const { ledger, histories } = run.oracle
  await removeMirror(run)
  for (const [name, machine] of run.schedules)
    if (membersOf(run).includes(machine)) await machine.cairn(`backup unschedule ${name}`, MAY_BE_ABSENT)
  for (const name of new Set([...namesOf(run), ...run.otherBackups])) await removeName(run, host, name)
  histories.clear()
  ledger.release(({ type, owner }) => type !== 'pin' && type !== 'link' && owner === undefined)
  if (ledger.owed.length > 0) await checkRetained(run, host)
  await run.otherPerson?.host.cairn(`backup rm ${BACKUP} --permanent`)
  await run.sharingFriend?.host.cairn(`rm ${FRIENDS_COPY} --permanent`, MAY_BE_ABSENT)
  for (const pin of (await listPins(host)).filter(isMadeByUser)) await removePin(run, host, pin)
}

async function removeName(run: Run, host: Host, name: string): Promise<void> {
  if (name === VERSIONED_BUCKET && run.hasObjectLock) {
    for (const target of await listTargets(host, name))
      await host.s3('DELETE', `/${target}`, deletionOf(run, target))
    return void (await host.s3('DELETE', `/${name}`, { status: 204 }))
  }
  const isBackup = name === BACKUP || run.schedules.has(name) || run.otherBackups.has(name)
  const { exit } = await host.cairn(
    isBackup ? `backup rm ${name} --permanent` : `rm ${name} --yes --permanent`,
    MAY_BE_ABSENT
  )
  // A removal that was cut short, or undone in part, may have left the name without states.
  if (isBackup && exit !== 0) await host.cairn(`rm ${name} --permanent`, MAY_BE_ABSENT)
}
