/**
 * A plain model of the Files section: a map from paths to contents, and the rules of each action. Every
 * upload has its own size, so a size stands for a content. A path that ends in a slash marks a folder.
 */
export type Files = Map<string, number>

export type Question = 'changed' | 'overwrite' | 'keep both' | 'merge' | 'replace'
/** Records a question, and returns the user's answer. */
export type Ask = (question: Question) => boolean
export type Verdict = 'done' | 'declined' | 'refused'

/** A file or folder as a tab has shown it. */
export interface Seen {
  path: string
  isFolder: boolean
  contents: string
}

/** An upload that has asked its questions, and has yet to commit. */
export interface Upload {
  path: string
  /** The content that it overwrites. */
  over: number | undefined
}

export const join = (folder: string, name: string): string => (folder === '' ? name : `${folder}/${name}`)
export const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')))
export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
export const topOf = (path: string): string => path.split('/')[0] as string
export const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)

const isTop = (path: string): boolean => !path.includes('/')
const keysAt = (files: Files, path: string): string[] =>
  [...files.keys()].filter((key) => isWithin(key, path))
const exists = (files: Files, path: string): boolean => keysAt(files, path).length > 0
const parentsOf = (key: string): string[] => [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index))

export const isFolder = (files: Files, path: string): boolean =>
  keysAt(files, path).some((key) => key !== path)

/** The part of a new key's path that is a file where it needs a folder, or the reverse. */
export const clashOf = (files: Files, key: string): string | undefined =>
  isFolder(files, key) ? key : parentsOf(key).find((parent) => files.has(parent))

export const foldersOf = (files: Files): string[] => [...new Set([...files.keys()].flatMap(parentsOf))].sort()

export const pathsOf = (files: Files): string[] =>
  [...foldersOf(files), ...[...files.keys()].filter((key) => !key.endsWith('/'))].sort()

export function see(files: Files, path: string): Seen {
  const contents = keysAt(files, path).map((key) => `${key}:${files.get(key)}`)
  return { path, isFolder: isFolder(files, path), contents: contents.sort().join() }
}

function freePath(files: Files, path: string): string {
  for (let number = 1; ; number++) {
    const candidate = number === 1 ? path : `${path} (${number})`
    if (!exists(files, candidate)) return candidate
  }
}

/** Undefined if the action may go on. Inside a name, a folder is the same whatever it contains. */
export function checkSeen(files: Files, seen: Seen, ask: Ask): Verdict | undefined {
  const now = see(files, seen.path)
  const isInside = !isTop(seen.path)
  if (now.contents === '' || (isInside && now.isFolder !== seen.isFolder)) return 'refused'
  if (now.contents === seen.contents || (isInside && now.isFolder)) return undefined
  return ask('changed') ? undefined : 'declined'
}

export function remove(files: Files, seen: Seen, ask: Ask): Verdict {
  const verdict = checkSeen(files, seen, ask)
  if (verdict !== undefined) return verdict
  for (const key of keysAt(files, seen.path)) files.delete(key)
  return 'done'
}

const canCreate = (files: Files, path: string): boolean =>
  isTop(path) || (isFolder(files, topOf(path)) && !parentsOf(path).some((parent) => files.has(parent)))

export function createFolder(files: Files, path: string): Verdict {
  if (exists(files, path) || !canCreate(files, path)) return 'refused'
  files.set(`${path}/`, 0)
  return 'done'
}

export function move(files: Files, seen: Seen, to: string, ask: Ask): Verdict {
  const { path: from } = seen
  const verdict = checkSeen(files, seen, ask)
  if (verdict !== undefined) return verdict
  if (!canCreate(files, to)) return 'refused'
  if (exists(files, to)) {
    if (isTop(to) || !isFolder(files, to) || !isFolder(files, from)) return 'refused'
    if (!ask('merge')) return 'declined'
    if (isWithin(from, to)) return 'refused'
  }
  const keys = keysAt(files, from)
  const moved = new Map(keys.map((key) => [to + key.slice(from.length), files.get(key) as number]))
  // A name is a folder without any marker, so it gets one only if it is empty.
  if (isTop(from) && moved.size > 1) moved.delete(`${to}/`)
  if (isTop(to) && isFolder(files, from)) moved.set(`${to}/`, 0)
  const collides = (key: string) =>
    (files.has(key) && !key.endsWith('/')) || clashOf(files, key) !== undefined
  if ([...moved.keys()].some(collides)) return 'refused'
  for (const key of keys) files.delete(key)
  for (const [key, size] of moved) files.set(key, size)
  return 'done'
}

/** At the top level, an upload takes a free name without a question. */
export function planUpload(files: Files, path: string, isAtTop: boolean, ask: Ask): Upload | Verdict {
  const renamed = (part: string): Upload => ({
    path: freePath(files, part) + path.slice(part.length),
    over: undefined
  })
  if (isAtTop) return renamed(topOf(path))
  if (!isFolder(files, topOf(path))) return 'refused'
  const clash = clashOf(files, path)
  if (clash !== undefined) return ask('keep both') ? renamed(clash) : 'declined'
  return !files.has(path) || ask('overwrite') ? { path, over: files.get(path) } : 'declined'
}

/** Whether what the upload has planned on still holds. */
export function canCommit(files: Files, { path, over }: Upload, isAtTop: boolean): boolean {
  if (isAtTop) return !exists(files, topOf(path))
  return isFolder(files, topOf(path)) && files.get(path) === over && clashOf(files, path) === undefined
}

export function store(files: Files, path: string, size: number): void {
  if (!isTop(path)) files.set(`${topOf(path)}/`, 0)
  files.set(path, size)
}
