/** Folders in a random run: names and backups. */

import { EARLIEST_TIME_MS } from '@cairn/core'
import { nextVersion } from '../../support/edits.ts'
import { wallClockMs } from '../machine/machine.ts'
import { createRandom } from '../machine/random.ts'
import type { Content } from '../oracle/census.ts'
import { Violation } from '../oracle/violation.ts'
import type { Files, Host } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { EXIT } from './exit-codes.ts'
import { rowsOf } from './json-rows.ts'
import { isUnknownToSmallSide } from './recovered-states.ts'
import { isEverybodyOn, type Run } from './run.ts'
import { checkFailedRead, checkPruned, mustBackUp, mustHaveQuorum } from './sleep-checks.ts'
import { BACKUP, type Change, type FolderWork, SCRATCH } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { remove, type Writer, write } from './write.ts'

const FILES_PER_FOLDER = 4
const FILE_BYTES = 8_000
/** More than a node of 32 MiB can take. */
const LARGE_FILES = 36
const LARGE_FILE_BYTES = 1024 * 1024
/** More states than most runs write to one name. */
const RAISED_KEEP = 5
/** A CID, unlike a title or a link. */
const ROOT = /^baf\w+$/

export async function playFolderWork(writer: Writer, work: FolderWork): Promise<void> {
  switch (work.type) {
    case 'get':
      return void (await readFolder(writer.run, writer.host, work.name))
    case 'remove':
      writer.run.oracle.nameStates.release(work.name)
      return void (await remove(writer, work.name, `rm ${work.name} --permanent`))
    case 'raise-keep':
      return await raiseKeep(writer, work.name)
    default: {
      const name = work.type === 'put' ? work.name : BACKUP
      const warnings = await storeFolder(writer, name, editFolder(writer, name, work.change))
      const mustPrune =
        work.type === 'backup' && work.change === 'one-file' && mustHaveQuorum(writer.run, writer.host)
      return mustPrune ? await checkPruned(writer.run, writer.host, warnings) : undefined
    }
  }
}

async function raiseKeep({ run, host }: Writer, name: string): Promise<void> {
  const { nameStates } = run.oracle
  nameStates.beginUpdate(name)
  const { exit } = await host.cairn(`ref set ${name} ${name} --keep ${RAISED_KEEP}`, { exit: 'any' })
  if (exit === 0 && run.splitOff === undefined) nameStates.setLimit(name, RAISED_KEEP)
}

/** Returns the next version of the user's folder. */
export function editFolder({ run, label }: Writer, name: string, change: Change | 'large'): Files {
  const versions = run.versions.get(name) ?? []
  const files = changedFolder(versions, change, `${run.sim.world.seed} ${label}`)
  run.versions.set(name, [...versions, files])
  return files
}

function changedFolder(versions: readonly Files[], change: Change | 'large', label: string): Files {
  const previous = versions.at(-1)
  const random = createRandom(label)
  const draw = (count: number, bytes: number): Files =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`part${i % 2}/f${i}`, random.bytes(bytes)]))
  if (change === 'large') return draw(LARGE_FILES, LARGE_FILE_BYTES)
  if (previous === undefined || change === 'edits')
    return nextVersion(versions, random, { files: FILES_PER_FOLDER, fileBytes: [FILE_BYTES] })
  if (change === 'none') return previous
  if (change === 'revert') return versions[random.below(versions.length - 1)]!
  const unchanged = Object.entries(previous).slice(0, FILES_PER_FOLDER)
  return { ...Object.fromEntries(unchanged), ...draw(1, FILE_BYTES) }
}

/** Resolves with the warnings of the command. */
export async function storeFolder(
  writer: Writer,
  name: string,
  files: Files,
  traits?: Partial<Content>
): Promise<string> {
  const { run, host } = writer
  const content: Content = { files, isEncrypted: run.network.encrypts, ...traits }
  run.folders.set(name, content)
  updateFolder(host, `/${name}`, files)
  const history = run.oracle.historyOf(name)
  if (name === SCRATCH) history.replicas = 1
  let stderr = ''
  await write(writer, name, content, async () => {
    const outcome = await (name === BACKUP ? backUp(writer, content) : put(writer, name, content))
    stderr = outcome.stderr
    const promised = promisedBy(outcome, history.replicas)
    if (promised === undefined && name === BACKUP && mustHaveQuorum(run, host))
      throw new Violation('the owner and a server suffice', `${name} was not updated`)
    return promised
  })
  return stderr
}

/** The copies that a put or backup to a name has acknowledged. Undefined if the name was not updated. */
export function promisedBy({ exit, rows }: Outcome, wanted: number): number | undefined {
  const { ref, replicas = 0 } = rows.find((row) => 'cid' in row) ?? {}
  if (exit === 0) return wanted
  // Whatever is saved must be stored, even if the command reports no copy.
  return exit === EXIT.underReplicated && ref !== undefined ? Math.max(1, replicas) : undefined
}

/** The fields of the results of `put` and `backup`. */
interface Row {
  cid?: string
  name?: string
  ref?: unknown
  replicas?: number
  title?: string
  latest?: string
  root?: string
  pruned?: string
}

interface Outcome {
  stderr: string
  exit: number
  rows: Row[]
}

export const isSaved = (exit: number): boolean => exit === 0 || exit === EXIT.underReplicated

/** Runs a put or backup, fills in the root of its content, and checks the copies that it prints. */
export async function send({ run, host }: Writer, command: string, content: Content): Promise<Outcome> {
  const plain = run.network.kind === 'private' ? '' : ' --no-encrypt'
  const line = `${command} --json${content.isEncrypted ? ' --encrypt' : plain}`
  const first = await tryCommand(host, line)
  // The lost state of a name no longer shows whether it was encrypted.
  const mustChoose = first.stdout.includes('add --encrypt or --no-encrypt')
  const { exit, stdout, stderr } = mustChoose ? await tryCommand(host, `${line} --no-encrypt`) : first
  const rows = rowsOf<Row>(stdout)
  const { cid, replicas } = rows.find((row) => 'cid' in row) ?? {}
  content.root = cid
  if (replicas !== undefined) run.oracle.checkPrinted(command, content, replicas)
  return { exit, rows, stderr }
}

async function put(writer: Writer, name: string, content: Content): Promise<Outcome> {
  const { run, label } = writer
  const { oracle } = run
  oracle.nameStates.beginUpdate(name)
  const command = `put /${name} --name ${name}${name === SCRATCH ? ' --replicas 1' : ''}`
  const outcome = await send(writer, command, content)
  if (isSaved(outcome.exit) && content.root !== undefined)
    oracle.nameStates.acknowledge(name, label, content, { isRecordReplicated: isEverybodyOn(run) })
  return outcome
}

/** @param owner the machine of the other person, if the backup is theirs */
export async function backUp(writer: Writer, content: Content, owner?: Host): Promise<Outcome> {
  const { run, host, label } = writer
  const { backupStates } = owner === undefined ? run : run.otherPerson!
  const backupRun = backupStates.beginRun()
  const command = `backup /${BACKUP} --keep-last ${backupStates.keepLast} --name ${BACKUP}`
  const { exit, rows, stderr } = await send(writer, command, content)
  if (content.root !== undefined && wallClockMs(host.machine) < EARLIEST_TIME_MS)
    throw new Violation('any absence ends well', `${host.name} has saved a backup in 1970`)
  // A run that finds no change saves no state, but acknowledges the latest once more.
  const latest = rows.find((row) => 'latest' in row)?.latest
  const title = latest ?? rows.find((row) => 'title' in row)?.title
  if (mustBackUp(run, host) && (title === undefined || !isSaved(exit)))
    throw new Violation('the owner and a server suffice', `a backup exited with ${exit}, and was not saved`)
  backupRun.title = latest === undefined ? title : ''
  if (title !== undefined) {
    const record = { isInDoubt: !isSaved(exit), isRecordReplicated: isEverybodyOn(run) }
    run.oracle.ledger.add(
      { type: 'backup state', label, name: BACKUP, title, source: title, owner, content },
      record
    )
  }
  for (const { pruned, root } of rows) if (pruned !== undefined) backupStates.prune(pruned, root!)
  if (!isSaved(exit)) backupStates.mayHavePruned()
  return { exit, rows, stderr }
}

export async function download(run: Run, host: Host, source: string): Promise<{ files: Files } | string> {
  const output = `/tmp/${run.sim.steps.length}`
  const result = await tryCommand(host, `get ${source} --output ${output}`)
  if (result.exit === 0) return { files: host.readFiles(output) }
  if (ROOT.test(source)) checkFailedRead(run, source, result)
  return result.stderr
}

/** Resolves to the reason if the read fails. */
export async function readFolder(run: Run, host: Host, name: string): Promise<string | undefined> {
  const ref = await tryCommand(host, `ref get ${name} --latest --json`)
  if (ref.exit !== 0 && ref.exit !== EXIT.notFound) {
    if (name !== BACKUP || !mustHaveQuorum(run, host)) return ref.stdout
    throw new Violation('the owner and a server suffice', `the latest backup is not known: ${ref.stdout}`)
  }
  if (ref.exit === EXIT.notFound && (await isUnknownToSmallSide(run, host, name))) return ref.stdout
  const { root } = JSON.parse(ref.stdout)
  const read = root === undefined ? { files: undefined } : await download(run, host, root)
  if (typeof read === 'string') return read
  const { content } = run.oracle.checkRead(name, read.files)
  if (content !== undefined) content.root = root
  return undefined
}
