/**
 * Seeded generator of the changes that people make to their data. Fresh random files share no block, so they
 * cannot show the faults of reference counts and caches. Here files and folders are copied several times,
 * moved, deleted and reverted, and names are removed, expire, and return with other settings.
 */
import type { Random } from '../simulation/machine/random.ts'

/** Contents by path. A file that is copied, moved or unchanged keeps the same buffer. */
export type Files = Readonly<Record<string, Buffer>>

export interface FolderShape {
  /** The number of files in the first version. */
  readonly files: number
  /** Each new file has one of these sizes. */
  readonly fileBytes: readonly number[]
}

/** Copies stop when a folder has grown to this multiple of its first version. */
const GROWTH_MAX = 6
const EDITS_PER_VERSION_MAX = 3
const FIRST_FOLDERS = ['albums/', 'notes/', 'albums/trip/', '']
/** Long enough that two edits are never equal by chance. */
const EDITED_BYTES = 16

interface Editing {
  readonly random: Random
  readonly shape: FolderShape
  /** The saved versions, oldest first. */
  readonly versions: readonly Files[]
}

type Edit = (files: Files, editing: Editing) => Files

/** The paths of all folders but the root. Each ends with a slash. */
function foldersOf(files: Files): string[] {
  const parents = (path: string) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))
  return [...new Set(Object.keys(files).flatMap(parents))]
}

const isFolder = (entry: string): boolean => entry.endsWith('/')
const contains = (entry: string, path: string): boolean =>
  isFolder(entry) ? path.startsWith(entry) : path === entry
const newName = (random: Random): string => random.bytes(4).toString('hex')
const anyFolder = (files: Files, random: Random): string => random.pick(['', ...foldersOf(files)])

/** A file or a folder, with equal chances. */
function anyEntry(files: Files, random: Random): string {
  const folders = foldersOf(files)
  return random.pick(folders.length > 0 && random.below(2) === 0 ? folders : Object.keys(files))
}

function filtered(files: Files, keeps: (path: string) => boolean): Files {
  return Object.fromEntries(Object.entries(files).filter(([path]) => keeps(path)))
}

/** The files of an entry, under a new name in a folder. */
function copyOf(files: Files, entry: string, folder: string, random: Random): Files {
  const target = folder + newName(random) + (isFolder(entry) ? '/' : '')
  const copied = Object.entries(filtered(files, (path) => contains(entry, path)))
  return Object.fromEntries(copied.map(([path, bytes]) => [target + path.slice(entry.length), bytes]))
}

const create: Edit = (files, { random, shape }) => ({
  ...files,
  [anyFolder(files, random) + newName(random)]: random.bytes(random.pick(shape.fileBytes))
})

/** Overwrites a part of a file, which keeps its size, or appends to it. */
const modify: Edit = (files, { random }) => {
  const [path, before] = random.pick(Object.entries(files))
  const at = random.pick([random.below(Math.max(1, before.length - EDITED_BYTES)), before.length])
  const parts = [before.subarray(0, at), random.bytes(EDITED_BYTES), before.subarray(at + EDITED_BYTES)]
  return { ...files, [path]: Buffer.concat(parts) }
}

/** Copies an entry up to three times: into existing folders, or each time into a new one. */
const copy: Edit = (files, { random }) => {
  const entry = anyEntry(files, random)
  const parent = anyFolder(files, random)
  const target = random.pick([() => anyFolder(files, random), () => `${parent}${newName(random)}/`])
  const copies = Array.from({ length: 1 + random.below(3) }, () => copyOf(files, entry, target(), random))
  return Object.assign({}, files, ...copies)
}

const move: Edit = (files, { random }) => {
  const entry = anyEntry(files, random)
  const others = filtered(files, (path) => !contains(entry, path))
  return { ...others, ...copyOf(files, entry, anyFolder(others, random), random) }
}

const remove: Edit = (files, { random }) => {
  const entry = anyEntry(files, random)
  return filtered(files, (path) => !contains(entry, path))
}

/** Keeps only the oldest path of each content. */
const removeDuplicates: Edit = (files) => {
  const paths = Object.keys(files)
  return filtered(files, (path) => paths.find((other) => files[other] === files[path]) === path)
}

const revertEntry: Edit = (files, { random, versions }) => {
  const earlier = random.pick(versions)
  const entry = anyEntry(earlier, random)
  return {
    ...filtered(files, (path) => !contains(entry, path)),
    ...filtered(earlier, (path) => contains(entry, path))
  }
}

const revertAll: Edit = (_, { random, versions }) => random.pick(versions)

/** An edit that is listed more often is drawn more often. */
const EDITS = [
  create,
  modify,
  modify,
  copy,
  copy,
  copy,
  move,
  remove,
  removeDuplicates,
  revertEntry,
  revertAll
]

/**
 * The next version of a folder, which is never empty.
 * @param versions its versions so far, oldest first
 */
export function nextVersion(versions: readonly Files[], random: Random, shape: FolderShape): Files {
  let files = versions.at(-1)
  if (files === undefined) return firstVersion(random, shape)
  for (let left = 1 + random.below(EDITS_PER_VERSION_MAX); left > 0; left--) {
    const edited = random.pick(EDITS)(files, { random, shape, versions })
    const count = Object.keys(edited).length
    if (count > 0 && count <= GROWTH_MAX * shape.files) files = edited
  }
  return files
}

function firstVersion(random: Random, { files, fileBytes }: FolderShape): Files {
  const pathOf = (i: number): string => `${FIRST_FOLDERS[i % FIRST_FOLDERS.length]}file${i}`
  return Object.fromEntries(
    Array.from({ length: files }, (_, i) => [pathOf(i), random.bytes(random.pick(fileBytes))])
  )
}

/** The successive versions of one folder. */
export function drawVersions(count: number, random: Random, shape: FolderShape): Files[] {
  const versions: Files[] = []
  while (versions.length < count) versions.push(nextVersion(versions, random, shape))
  return versions
}

/** The options with which a name is created. An undefined one is not given, so its default must apply. */
export interface NameSettings {
  readonly lifetimeDays: number | undefined
  readonly replicas: number | undefined
  readonly keep: number | undefined
  readonly encrypts: boolean
}

export type NameEvent =
  /** These two save the next version of the name's folder, which outlives the name. */
  | { type: 'create'; settings: NameSettings }
  | { type: 'update' }
  | { type: 'remove' }
  /** The name's lifetime passes. */
  | { type: 'expire' }

const UPDATES_PER_NAME_MAX = 3

/** The events of a name that is created this many times. It exists after the last one. */
export function drawNameEvents(creations: number, random: Random): NameEvent[] {
  return Array.from({ length: creations }, (_, i): NameEvent[] => {
    const isLast = i === creations - 1
    const settings = {
      lifetimeDays: isLast ? undefined : random.pick([undefined, 1, 1]),
      replicas: random.pick([undefined, undefined, 1, 2]),
      keep: random.pick([undefined, undefined, 0, 3]),
      encrypts: random.below(3) === 0
    }
    const updates = Array<NameEvent>(random.below(UPDATES_PER_NAME_MAX + 1)).fill({ type: 'update' })
    const expires = settings.lifetimeDays !== undefined && random.below(2) === 0
    const end: NameEvent[] = isLast ? [] : [{ type: expires ? 'expire' : 'remove' }]
    return [{ type: 'create', settings }, ...updates, ...end]
  }).flat()
}
