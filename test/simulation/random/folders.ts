/** Folders in a random run: names, backups and pins. */
import { EARLIEST_TIME_MS } from '@cairn/core/internal'
import { nextVersion } from '../../support/edits.ts'
import { wallClockMs } from '../machine/machine.ts'
import { createRandom } from '../machine/random.ts'
import type { Content } from '../oracle/census.ts'
import { isVersionOf } from '../oracle/history.ts'
import { Violation } from '../oracle/oracle.ts'
import type { Files, Host } from '../scenario/host.ts'
import { EXIT } from './exit-codes.ts'
import type { Run } from './run.ts'
import { BACKUP, type Change, type FolderWork, SCRATCH } from './steps.ts'
import { remove, type Writer, write } from './write.ts'

const FILES_PER_FOLDER = 4
const FILE_BYTES = 8_000
/** More than a node of 32 MiB can take. */
const LARGE_FILES = 36
const LARGE_FILE_BYTES = 1024 * 1024

export async function playFolderWork(writer: Writer, work: FolderWork): Promise<void> {
  switch (work.type) {
    case 'get':
      return void (await readFolder(writer.run, writer.host, work.name))
    case 'remove':
      return await remove(writer, work.name)
    case 'pin':
      return await pinFolder(writer, work.name)
    default: {
      const name = work.type === 'put' ? work.name : BACKUP
      const versions = writer.run.versions.get(name) ?? []
      const files = changedFolder(versions, work.change, `${writer.run.sim.world.seed} ${writer.label}`)
      writer.run.versions.set(name, [...versions, files])
      return await storeFolder(writer, name, files)
    }
  }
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
  const unchanged = Object.entries(previous).slice(0, FILES_PER_FOLDER)
  return { ...Object.fromEntries(unchanged), ...draw(1, FILE_BYTES) }
}

export function storeFolder(writer: Writer, name: string, files: Files): Promise<void> {
  const { run, host } = writer
  const content: Content = { files, isEncrypted: run.network.encrypts }
  run.folders.set(name, content)
  host.writeFiles(`/${name}`, files)
  const history = run.oracle.historyOf(name)
  if (name === SCRATCH) history.replicas = 1
  return write(writer, name, content, async () => {
    const command = name === BACKUP ? `backup /${name} --keep-last 2` : `put /${name}`
    const words = [command, `--name ${name} --json`]
    if (run.network.encrypts) words.push('--encrypt')
    if (name === SCRATCH) words.push('--replicas 1')
    const send = (...flags: string[]) => host.cairn([...words, ...flags].join(' '), { exit: 'any' })
    const first = await send()
    // The lost state of a name no longer shows whether it was encrypted.
    const mustChoose = first.stdout.includes('add --encrypt or --no-encrypt')
    const { exit, stdout } = mustChoose ? await send('--no-encrypt') : first
    const results = stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))
    const { cid, ref, replicas } = results.find((result) => 'cid' in result) ?? {}
    content.root = cid
    if (name === BACKUP && cid !== undefined && wallClockMs(host.machine) < EARLIEST_TIME_MS)
      throw new Violation('any absence ends well', `${host.name} has saved a backup in 1970`)
    if (exit === 0) return history.replicas
    // Whatever is saved must be stored, even if the command reports no copy.
    return exit === EXIT.underReplicated && ref !== undefined ? Math.max(1, replicas) : undefined
  })
}

/** Pins the state that a name is known to have, under the step's label. */
async function pinFolder({ run, host, label }: Writer, name: string): Promise<void> {
  const history = run.oracle.histories.get(name)
  const content = history?.current.content
  if (content?.root === undefined) return
  const title = label.replaceAll(' ', '-')
  const wasReplicated = history!.isReplicated
  const { exit } = await host.cairn(`pin add ${content.root} --title ${title}`, { exit: 'any' })
  run.pins.set(title, { content, isAcknowledged: exit === 0, wasReplicated })
}

async function download({ sim }: Run, host: Host, root: string): Promise<{ files: Files } | string> {
  const output = `/tmp/${sim.steps.length}`
  const { exit, stderr } = await host.cairn(`get ${root} --output ${output}`, { exit: 'any' })
  return exit === 0 ? { files: host.readFiles(output) } : stderr
}

/** Resolves to the reason if the read fails. */
export async function readFolder(run: Run, host: Host, name: string): Promise<string | undefined> {
  const ref = await host.cairn(`ref get ${name} --latest --json`, { exit: 'any' })
  if (ref.exit !== 0 && ref.exit !== EXIT.notFound) return ref.stdout
  const { root } = JSON.parse(ref.stdout)
  const read = root === undefined ? { files: undefined } : await download(run, host, root)
  if (typeof read === 'string') return read
  const { content } = run.oracle.checkRead(name, read.files)
  if (content !== undefined) content.root = root
  return undefined
}

/** The pins of the run that the network lists, by title. */
export async function listedPins(run: Run, host: Host): Promise<Set<string>> {
  if (run.pins.size === 0) return new Set()
  const { stdout } = await host.cairn('pin ls --json')
  return new Set([...run.pins.keys()].filter((title) => stdout.includes(`"${title}"`)))
}

export async function removePin(run: Run, host: Host, title: string): Promise<void> {
  await host.cairn(`pin rm ${run.pins.get(title)!.content.root} --title ${title}`)
  run.pins.delete(title)
}

/** A loss may take a new pin's record, or blocks that had too few copies. Such a pin is given up. */
export async function readPins(run: Run, host: Host): Promise<void> {
  const { oracle, pins } = run
  const listed = await listedPins(run, host)
  for (const [title, pin] of pins) {
    if (!listed.has(title)) {
      if (pin.isAcknowledged && oracle.losses === 0)
        throw new Violation('durable', `the pin ${title} is gone`)
      continue
    }
    const read = await download(run, host, pin.content.root!)
    if (typeof read !== 'string' && isVersionOf({ label: title, content: pin.content }, read.files)) {
      pin.wasReplicated = true
    } else if (oracle.mayHaveLost(pin) && typeof read === 'string') await removePin(run, host, title)
    else throw new Violation('a write endangers only itself', `the pin ${title} cannot be read: ${read}`)
  }
}
