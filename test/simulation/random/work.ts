/** The work of users in a random run. */

import { playAdministration } from './administration.ts'
import { awaitSpace } from './ballast.ts'
import { importCar } from './car-imports.ts'
import { updateIfUnchanged } from './conditions.ts'
import { backUpDocuments, readDocuments } from './documents.ts'
import { playFolderWork } from './folders.ts'
import { interruptBackup } from './interrupted-backup.ts'
import { unlock } from './locks.ts'
import { playObjectWork } from './objects.ts'
import { playOneOffWork } from './one-offs.ts'
import { backUpAsOtherPerson } from './other-person.ts'
import { playPinWork } from './pins.ts'
import { fillQuota, freeQuota } from './quota.ts'
import { playRefWork } from './refs.ts'
import { restoreDocuments } from './restores.ts'
import { rewriteDocuments } from './rewrites.ts'
import { playSecondMachineWork } from './second-machine.ts'
import { putShared } from './shared-content.ts'
import type { Work } from './steps.ts'
import { playTrashWork } from './trash.ts'
import { playDiskWork } from './user-folder.ts'
import { playVersionWork } from './versions.ts'
import type { Writer } from './write.ts'

export function playWork(writer: Writer, work: Work): Promise<void> {
  switch (work.type) {
    case 'put':
    case 'backup':
    case 'get':
    case 'remove':
    case 'raise-keep':
      return playFolderWork(writer, work)
    case 'rollback':
    case 'ref-set':
      return playRefWork(writer, work)
    case 'update-if':
      return updateIfUnchanged(writer)
    case 'car-import':
      return importCar(writer, work)
    case 'pin':
    case 'pin-untitled':
    case 'pin-expiring':
    case 'share':
    case 'put-unnamed':
    case 'unpin':
      return playPinWork(writer, work)
    case 'backup-elsewhere':
    case 'backup-race':
    case 'bucket-elsewhere':
    case 's3-elsewhere':
    case 's3-race':
      return playSecondMachineWork(writer, work)
    case 's3-put':
    case 's3-multipart':
    case 's3-parts':
    case 's3-abort':
    case 'library-put':
    case 's3-get':
    case 's3-copy':
    case 's3-copy-part':
    case 's3-delete':
    case 's3-delete-many':
      return playObjectWork(writer, work)
    case 's3-version':
    case 's3-lock':
    case 's3-delete-marker':
    case 's3-delete-version':
    case 's3-delete-locked':
      return playVersionWork(writer, work)
    case 'trash':
    case 'trash-for-long':
    case 'skip-trash':
    case 'trash-name':
    case 'trash-backup':
    case 'remove-backup':
    case 'untrash':
    case 'untrash-into':
    case 'purge':
      return playTrashWork(writer, work)
    case 'put-expiring':
    case 's3-expiring':
    case 'schedule':
      return playOneOffWork(writer, work)
    case 'add-files':
    case 'ignore':
    case 'mount':
    case 'unmount':
    case 'plug-in':
      return playDiskWork(writer, work)
    case 'backup-documents':
      return backUpDocuments(writer, work.selection)
    case 'read-documents':
      return readDocuments(writer)
    case 'restore':
      return restoreDocuments(writer, work)
    case 'rewrite':
      return rewriteDocuments(writer)
    case 'put-shared':
      return putShared(writer)
    case 'unlock':
      return unlock(writer)
    case 'interrupted-backup':
      return interruptBackup(writer)
    case 'other-person':
      return backUpAsOtherPerson(writer)
    case 'fill-quota':
      return fillQuota(writer)
    case 'free-quota':
      return freeQuota(writer)
    case 'await-space':
      return awaitSpace(writer)
    default:
      return playAdministration(writer, work)
  }
}
