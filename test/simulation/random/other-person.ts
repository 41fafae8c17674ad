/**
 * The backup of a second person, under the same name as the user's. In a private network it is not encrypted,
 * and the user's name is hidden from its owner. Among friends, each has their own names and key.
 */
import type { Content } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import { backUp, editFolder, promisedBy } from './folders.ts'
import { BACKUP } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { mustSucceed, type Writer } from './write.ts'

const FOLDER = `the other person's ${BACKUP}`

export async function backUpAsOtherPerson({ run, label }: Writer): Promise<void> {
  const { oracle, network, otherPerson } = run
  if (!otherPerson?.host.isRunning) return
  const { host } = otherPerson
  const writer = { run, host, label }
  const content: Content = {
    files: editFolder(writer, FOLDER, 'one-file'),
    isEncrypted: network.kind !== 'private'
  }
  updateFolder(host, `/${BACKUP}`, content.files)
  oracle.beginUpload({ label, content })
  const promised = promisedBy(await backUp(writer, content, host), network.replicas)
  if (promised !== undefined) oracle.checkUpload(FOLDER, { label, content }, promised)
  else if (mustSucceed(run))
    throw new Violation('a sound network is available', `${FOLDER} could not be saved`)
}
