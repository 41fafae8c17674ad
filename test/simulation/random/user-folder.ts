/**
 * The user's home: the folder of documents with its removable disks and its ignore file, and its
 * neighbours.
 */
import { posix } from 'node:path'
import { wallClockMs } from '../machine/machine.ts'
import { createRandom } from '../machine/random.ts'
import { checkUserFiles, type Permission, READ_ONLY } from '../oracle/user-files.ts'
import type { Files, Host } from '../scenario/host.ts'
import { type DiskWork, DOCUMENTS } from './steps.ts'
import { updateFolder } from './update-folder.ts'
import { type Writer, wordOf } from './write.ts'

export const HOME = '/home'
export const FOLDER = `${HOME}/${DOCUMENTS}`
export const IGNORE_FILE = '.cairnignore'
/** The mount points in the folder. The content of the first never changes. */
export const DISK = 'disk'
const NEW_DISK = 'usb'
export const MOUNT_POINTS = [DISK, NEW_DISK] as const
const DEVICES = { [DISK]: 2, [NEW_DISK]: 3 }

export const CACHE_TAG = 'cache/CACHEDIR.TAG'
const CACHE_SIGNATURE = 'Signature: 8a477f597d28d172789f06886806bc55\n'

const FILE_BYTES = 1_000
/** Each has a folder of its own, so that a few nodes are unlikely to have all those folders. */
const PHOTOS_ON_DISK = 12
/** One for each way in which a backup may treat a file. */
const PLACES = [
  '',
  '2024/',
  '2025/',
  'private/',
  'videos/',
  '2024/videos/',
  'build/',
  'cache/',
  '.git/',
  '.',
  '2024/.'
]

export function below(directory: string, files: Files): Files {
  return Object.fromEntries(Object.entries(files).map(([path, bytes]) => [`${directory}/${path}`, bytes]))
}

/** Copies, because the disk changes its buffers in place. */
export function filesIn(host: Host, directory: string): Files {
  return Object.fromEntries(
    Object.entries(host.readFiles(directory)).map(([path, bytes]) => [path, Buffer.from(bytes)])
  )
}

export function isMounted({ machine: { disk } }: Host, mountPoint: keyof typeof DEVICES): boolean {
  return disk.lookup(`${FOLDER}/${mountPoint}`)?.device === DEVICES[mountPoint]
}

export function addFiles(host: Host, directory: string, files: Files): void {
  updateFolder(host, directory, { ...filesIn(host, directory), ...files })
}

export function drawFiles(label: string, paths: readonly string[]): Files {
  const random = createRandom(label)
  return Object.fromEntries(paths.map((path) => [path, random.bytes(FILE_BYTES)]))
}

/** Each place gets a new file, and one old file is edited. The folder also gets neighbours. */
function addEverywhere(writer: Writer): void {
  const paths = [...PLACES.map((place) => place + wordOf(writer)), 'letter', '2024/letter']
  const neighbours = [`photos/${wordOf(writer)}`, 'letter']
  addFiles(
    writer.host,
    HOME,
    drawFiles(writer.label, [...paths.map((path) => `${DOCUMENTS}/${path}`), ...neighbours])
  )
  addFiles(writer.host, FOLDER, { [CACHE_TAG]: Buffer.from(CACHE_SIGNATURE) })
}

/** Without files, the disk is unmounted, and leaves an empty folder. */
function setMount({ run, host }: Writer, mountPoint: keyof typeof DEVICES, files: Files | undefined): void {
  const { machine } = host
  const path = `${FOLDER}/${mountPoint}`
  const parent = machine.disk.lookup(posix.dirname(path))
  if (parent === undefined || isMounted(host, mountPoint) === (files !== undefined)) return
  run.sim.record(`${host.name}: ${files === undefined ? 'unmount' : 'mount'} ${path}`)
  const device = files === undefined ? parent.device : DEVICES[mountPoint]
  machine.disk.link([
    parent,
    mountPoint,
    machine.disk.createInode('directory', 0o755, wallClockMs(machine), device)
  ])
  updateFolder(host, path, files ?? {})
}

export async function playDiskWork(writer: Writer, work: DiskWork): Promise<void> {
  switch (work.type) {
    case 'add-files':
      return addEverywhere(writer)
    case 'ignore':
      return addFiles(writer.host, FOLDER, { [IGNORE_FILE]: Buffer.from(`${work.pattern}\n`) })
    case 'mount': {
      const photos = Array.from({ length: PHOTOS_ON_DISK }, (_, i) => `${i}/photo`)
      return setMount(writer, DISK, drawFiles(DISK, photos))
    }
    case 'unmount':
      return setMount(writer, DISK, undefined)
    case 'plug-in':
      return setMount(writer, NEW_DISK, drawFiles(NEW_DISK, ['film', 'raw/film']))
  }
}

/** Runs a command, and checks what it has done to the user's files. */
export async function guarded<T>(
  host: Host,
  command: string,
  run: () => Promise<T>,
  permission: Permission = READ_ONLY
): Promise<T> {
  const before = below(HOME, filesIn(host, HOME))
  const result = await run()
  checkUserFiles(command, before, below(HOME, host.readFiles(HOME)), permission)
  return result
}
