/** Backups of a folder whose excluded, hidden and ignored files and whose disks change between the runs. */
import type { Content } from '../oracle/census.ts'
import { type Coverage, filesWhere } from '../oracle/document-states.ts'
import { isVersionOf } from '../oracle/history.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files, Host } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { EXIT } from './exit-codes.ts'
import { download, isSaved, send } from './folders.ts'
import { rowsOf } from './json-rows.ts'
import { isEverybodyOn } from './run.ts'
import { DOCUMENTS, type Selection } from './steps.ts'
import {
  CACHE_TAG,
  DISK,
  FOLDER,
  filesIn,
  guarded,
  IGNORE_FILE,
  isMounted,
  MOUNT_POINTS
} from './user-folder.ts'
import { mustSucceed, type Writer } from './write.ts'

/** The folder that a rewrite removes from all states. */
export const PURGED = 'private'

export const isPurged = (path: string): boolean => path.startsWith(`${PURGED}/`)
const isOnDisk = (path: string): boolean => path.startsWith(`${DISK}/`)

/** Each pattern is the name of a folder at any depth, or matches nothing. */
function coverageOf(
  { run, host }: Writer,
  { hasHidden, exclude, boundary }: Selection,
  files: Files
): Coverage {
  const { purge } = run.documents
  const patterns = [exclude, `${files[IGNORE_FILE] ?? ''}`.trim()]
  const mounted: string[] = MOUNT_POINTS.filter((disk) => isMounted(host, disk))
  const unmounted: string[] = MOUNT_POINTS.filter(
    (disk) => !mounted.includes(disk) && host.machine.disk.lookup(`${FOLDER}/${disk}`) !== undefined
  )
  return (path) => {
    const names = path.split('/')
    const isLeftOut = (name: string) => patterns.includes(name) || (!hasHidden && name.startsWith('.'))
    if (names.some(isLeftOut)) return 'left out'
    const isInCache = CACHE_TAG in files && names[0] === 'cache' && path !== CACHE_TAG
    if (boundary === 'exclude-caches' && isInCache) return 'left out'
    if (boundary === 'one-file-system' && mounted.includes(names[0]!)) return 'left out'
    // A restore may have put the files of a disk into its empty mount point.
    if (unmounted.includes(names[0]!) && !(path in files)) return 'left out'
    return isPurged(path) ? purge : 'covered'
  }
}

function contentOf({ run }: Writer, coverage: Coverage, files: Files): Content {
  // A run takes the files of an absent disk from the earlier states, if it can fetch them.
  const ofEarlierStates = run.documents.states.flatMap(({ content }) => [
    content.files,
    content.optionalFiles
  ])
  const isOnAnyDisk = (path: string) => MOUNT_POINTS.some((disk) => path.startsWith(`${disk}/`))
  return {
    files: filesWhere(files, (path) => coverage(path) === 'covered'),
    optionalFiles: {
      ...run.documents.savedDisk?.files,
      ...filesWhere(Object.assign({}, ...ofEarlierStates), isOnAnyDisk),
      ...filesWhere(files, (path) => coverage(path) === 'unknown')
    },
    isEncrypted: run.network.encrypts
  }
}

/** A backup remembers its selection, so each run names all of it. A new one has hidden files by default. */
function flagsOf({ hasHidden, exclude, boundary }: Selection, { isNew = false }): string[] {
  const hidden = hasHidden ? ['--hidden'] : ['--no-hidden']
  return [
    ...(hasHidden && isNew ? [] : hidden),
    exclude === undefined ? '--no-exclude' : `--exclude ${exclude}`,
    ...['exclude-caches', 'one-file-system'].map((flag) => (flag === boundary ? `--${flag}` : `--no-${flag}`))
  ]
}

export async function backUpDocuments(writer: Writer, selection: Selection): Promise<void> {
  const { run, host, label } = writer
  const { oracle, documents } = run
  const files = filesIn(host, FOLDER)
  if (run.splitOff !== undefined || !('letter' in files)) return
  if (selection.exclude === undefined && documents.purge !== 'covered') documents.purge = 'unknown'
  const coverage = coverageOf(writer, selection, files)
  const content = contentOf(writer, coverage, files)
  oracle.beginUpload({ label, content })
  const isNew = !run.otherBackups.has(DOCUMENTS)
  run.otherBackups.add(DOCUMENTS)

  const backupRun = documents.retention.beginRun()
  const command = [
    `backup ${FOLDER} --name ${DOCUMENTS} --keep-last ${documents.retention.keepLast}`,
    ...flagsOf(selection, { isNew })
  ].join(' ')
  const { exit, rows } = await guarded(host, command, () => send(writer, command, content))
  const hasSaved = isSaved(exit) || exit === EXIT.incomplete
  if (!hasSaved && mustSucceed(run))
    throw new Violation('a sound network is available', `${DOCUMENTS} could not be saved`)
  if (hasSaved) oracle.checkUpload(DOCUMENTS, { label, content }, exit === 0 ? run.network.replicas : 1)

  const title = rows.find((row) => 'title' in row)?.title
  backupRun.title = rows.some((row) => 'latest' in row) ? '' : title
  if (title !== undefined)
    documents.add(
      { title, label, host, coverage, content },
      { isInDoubt: !hasSaved, isRecordReplicated: isEverybodyOn(run) }
    )
  if (selection.boundary === 'one-file-system') documents.savedDisk = undefined
  else if (isMounted(host, DISK))
    documents.savedDisk = {
      files: filesWhere(files, isOnDisk),
      owedUntil: hasSaved ? oracle.ledger.destructions : undefined
    }
  for (const { pruned, root } of rows) if (pruned !== undefined) documents.prune(pruned, root!)
  if (!hasSaved) documents.mayHavePruned()
}

/** Undefined if the command fails. */
export async function listStates(host: Host): Promise<{ name: string; root: string }[] | undefined> {
  const { exit, stdout } = await tryCommand(host, `backup ls ${DOCUMENTS} --json`)
  if (exit !== 0) return exit === EXIT.notFound ? [] : undefined
  return rowsOf<{ name: string; root: string }>(stdout).filter((row) => 'root' in row && !('removed' in row))
}

/**
 * In a sound network, each state must be listed once and be readable, and one must have each file of the
 * disk.
 */
export async function readDocuments({ run, host }: Writer): Promise<void> {
  const { documents } = run
  if (!isEverybodyOn(run) || documents.states.length === 0) return
  const listed = await listStates(host)
  if (listed === undefined)
    throw new Violation('a sound network is available', `${DOCUMENTS} cannot be listed`)
  const found: Files = {}
  for (const state of documents.states) {
    const { title } = state
    const count = listed.filter(({ name }) => name === title).length
    const read = count === 1 ? await download(run, host, title) : `${count} states have this title`
    if (typeof read !== 'string' && isVersionOf(state, read.files)) Object.assign(found, read.files)
    else if (typeof read !== 'string')
      throw new Violation('retained data stays', `${title} has other content`)
    else if (documents.isOwed(state))
      throw new Violation('retained data stays', `${title} cannot be read: ${read}`)
  }
  const { savedDisk } = documents
  if (savedDisk === undefined || !documents.isOwed(savedDisk)) return
  for (const { name, root } of listed.filter(
    ({ name }) => !documents.states.some(({ title }) => title === name)
  )) {
    const read = await download(run, host, root)
    if (typeof read === 'string')
      throw new Violation('retained data stays', `${name} cannot be read: ${read}`)
    Object.assign(found, read.files)
  }
  const lost = Object.keys(savedDisk.files).filter((path) => !(path in found))
  if (lost.length > 0)
    throw new Violation('retained data stays', `no state has ${lost.join(', ')} of the absent disk`)
}
