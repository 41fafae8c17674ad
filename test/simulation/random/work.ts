/** The work of users in a random run. */
import { playAdministration } from './administration.ts'
import { playFolderWork } from './folders.ts'
import { playObjectWork } from './objects.ts'
import type { Work } from './steps.ts'
import type { Writer } from './write.ts'

export function playWork(writer: Writer, work: Work): Promise<void> {
  if ('key' in work) return playObjectWork(writer, work)
  if ('name' in work || 'change' in work) return playFolderWork(writer, work)
  return playAdministration(writer, work)
}
