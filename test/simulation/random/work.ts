/** The work of users in a random run. */
import { playAdministration } from './administration.ts'
import { playFolderWork } from './folders.ts'
import { playObjectWork } from './objects.ts'
import { playPinWork } from './pins.ts'
import { playSecondMachineWork } from './second-machine.ts'
import type { Work } from './steps.ts'
import type { Writer } from './write.ts'

export function playWork(writer: Writer, work: Work): Promise<void> {
  if ('key' in work) return playObjectWork(writer, work)
  switch (work.type) {
    case 'put':
    case 'backup':
    case 'get':
    case 'remove':
    case 'raise-keep':
      return playFolderWork(writer, work)
    case 'pin':
    case 'pin-untitled':
    case 'put-unnamed':
    case 'unpin':
      return playPinWork(writer, work)
    case 'backup-elsewhere':
    case 'backup-race':
      return playSecondMachineWork(writer, work)
    default:
      return playAdministration(writer, work)
  }
}
