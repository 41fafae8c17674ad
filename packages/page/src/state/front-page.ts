/** The section that `#/` shows. It is chosen once, so that the page never changes under the user's hands. */
import { isPersonal } from '@cairn/core'
import { isLocal } from './local.ts'
import { listed, loadNames } from './names.ts'
import { loadSchedules, schedules } from './schedules.ts'
import { client, route } from './state.ts'

async function isForBackups(): Promise<boolean> {
  await loadSchedules()
  if (schedules.value.length > 0) return true
  await loadNames()
  if (listed.value.length > 0) return listed.value.some(({ section }) => section === 'Backups')
  // Among friends, a backup is what a newcomer has come for.
  const info = isLocal.value ? await client.value?.node() : undefined
  return info !== undefined && isPersonal(info.network)
}

/** Call it once the sign-in is complete, because locked backups do not count. */
export async function chooseFrontPage(): Promise<void> {
  if (route.peek() !== 'Front') return
  // The poll reports a node that does not answer.
  const [result] = await Promise.allSettled([isForBackups()])
  if (route.peek() === 'Front')
    route.value = result.status === 'fulfilled' && result.value ? 'Backups' : 'Files'
}
