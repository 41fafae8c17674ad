/**
 * Hard links, numeric owners with the setuid bits of files, and extended attributes, which a tree does not
 * have. A backup records them in one JSON file at its root (`apply-metadata.ts` restores them).
 */

import { type BigIntStats, lstatSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import type { TreeEntry } from '@cairn/blocks'
import { diskPath, type WalkedEntry } from '@cairn/blocks/fs'
import { CairnError, counted } from '@cairn/core'
import type { MetadataOptions } from '../api/options.ts'
import { losesXattrs, readXattrs, type Xattrs } from './xattrs.ts'

export const METADATA_FILE = '.cairn-metadata.json'
const VERSION = 1
/** The file lists names and attributes from private folders too, so only its owner may read it. */
export const METADATA_ATTRIBUTES = { mode: 0o600 }
/** The most entries in a tree whose metadata is recorded, at about 200 bytes each in memory. */
const ENTRIES_MAX = 2_000_000
/** Limit on all extended attributes of a tree, as JSON. */
const XATTR_BYTES_MAX = 128 * 1024 * 1024
/** Setuid, setgid and sticky. */
export const SPECIAL_BITS = 0o7000
const PATHS_PER_PIECE = 1_024
export const METADATA_FLAGS = '--hard-links, --owners and --xattrs'

/** The flags that are set, as they are typed. */
export function metadataOptions({ hardLinks, owners, xattrs }: MetadataOptions): string[] {
  const options = { '--hard-links': hardLinks, '--owners': owners, '--xattrs': xattrs }
  return Object.entries(options).flatMap(([option, isSet]) => (isSet === true ? [option] : []))
}

export function wantsMetadata(flags: MetadataOptions): boolean {
  return metadataOptions(flags).length > 0
}

export interface MetadataRecording extends MetadataOptions {
  /**
   * What root's backup records without being asked. Only what a plain restore by root would get wrong is
   * recorded, so a folder without other owners, hard links or attributes has no metadata file.
   */
  impliedMetadata?: MetadataOptions
}

const ROOT_OWNER = '0:0'

/** Paths are relative to the root, which is the empty path. */
export interface Metadata {
  v: number
  /** Groups of paths that share an inode. */
  links: string[][]
  /** Paths by `uid:gid`. */
  owners: Record<string, string[]>
  /** Extended attributes by path. */
  xattrs?: Record<string, Xattrs>
  /** The `SPECIAL_BITS` of the files that have any, by path. They are meaningless without the owners. */
  specialBits?: Record<string, number>
}

/** `earlierPath` is set if the entry comes from an earlier state, and is its path there. */
export type InheritedEntry = WalkedEntry & { readonly earlierPath?: string | undefined }

interface MetadataWalk {
  /** Reports, once, the entries whose extended attributes could not be read. */
  warn(text: string): void
  /** Returns the metadata file that describes the inherited entries. */
  earlier?: (() => Promise<string | undefined>) | undefined
}

/** Passes a walk of `root` through, and appends the metadata file if the root is a directory. */
export async function* withMetadata(
  walk: AsyncIterable<InheritedEntry>,
  root: string,
  { impliedMetadata, ...requested }: MetadataRecording,
  { warn, earlier }: MetadataWalk
): AsyncGenerator<TreeEntry, void> {
  const flags = { ...impliedMetadata, ...requested }
  const isRequested = wantsMetadata(requested)
  const [inodes, owners] = [new Map<string, string[]>(), new Map<string, PathList>()]
  const addOwner = (owner: string, path: string): void => {
    if (owner === ROOT_OWNER && requested.owners !== true) return
    const paths = owners.get(owner) ?? createPathList()
    owners.set(owner, paths)
    paths.add(path)
  }
  const xattrs = new Map<string, Xattrs>()
  const specialBits = new Map<string, number>()
  let [entries, xattrBytes, unread] = [0, 0, 0]
  const inherited = new Map<string, string>()
  let lastPath: string | undefined
  for await (const entry of walk) {
    const path = entry.path.join('/')
    if (path === '' && entry.type !== 'directory') {
      if (!isRequested) return yield entry
      throw new CairnError('BAD_REQUEST', `${METADATA_FLAGS} need a folder, and ${root} is a file`)
    }
    if (path === METADATA_FILE) continue // left by an earlier restore
    if (++entries > ENTRIES_MAX) {
      const limit = `${METADATA_FLAGS} support at most ${ENTRIES_MAX} entries`
      if (isRequested) throw new CairnError('BAD_REQUEST', limit)
      if (entries === ENTRIES_MAX + 1) warn(`${limit}; back up the subfolders separately to record the rest`)
      yield entry
      continue
    }
    const isReplacement = path === lastPath // the file on disk was recorded before its read failed
    lastPath = path
    if (entry.earlierPath !== undefined) {
      if (!isReplacement) inherited.set(entry.earlierPath, path)
      yield entry
      continue
    }
    // The trailing slash follows a root that is a symlink, as the walk does.
    const stats = entry.stats ?? statsIfExists(`${root}/${path}`)
    if (flags.owners === true && stats !== undefined) addOwner(`${stats.uid}:${stats.gid}`, path)
    const bits = flags.owners === true && stats?.isFile() === true ? Number(stats.mode) & SPECIAL_BITS : 0
    if (bits !== 0) specialBits.set(path, bits)
    if (flags.hardLinks === true && stats?.isFile() === true && stats.nlink > 1n) {
      const inode = `${stats.dev} ${stats.ino}`
      if (inodes.get(inode)?.push(path) === undefined) inodes.set(inode, [path])
    }
    const mayHaveXattrs = flags.xattrs === true && stats !== undefined && !stats.isSymbolicLink()
    if (mayHaveXattrs && (requested.xattrs === true || losesXattrs(`${root}/${path}`))) {
      const found = readXattrs(`${root}/${path}`)
      if (found === undefined) unread++
      else if (Object.keys(found).length > 0) {
        xattrs.set(path, found)
        xattrBytes += JSON.stringify(found).length
      }
      if (xattrBytes > XATTR_BYTES_MAX) {
        throw new CairnError(
          'TOO_LARGE',
          `the extended attributes exceed ${XATTR_BYTES_MAX} bytes in total`,
          {
            hint: 'back up the subfolders separately'
          }
        )
      }
    }
    yield entry
  }
  if (unread > 0) warn(`could not read the extended attributes of ${counted(unread, 'entry', 'entries')}`)
  const text = inherited.size === 0 ? undefined : await earlier?.()
  const before = text === undefined ? undefined : parseMetadata(text)
  if (text !== undefined && before === undefined)
    warn(`the earlier ${METADATA_FILE} is damaged, and is not used`)
  const pathsOf = (group: string[]) => group.flatMap((path) => inherited.get(path) ?? [])
  for (const [i, group] of (flags.hardLinks === true ? (before?.links ?? []) : []).entries())
    inodes.set(`earlier ${i}`, pathsOf(group))
  for (const [owner, group] of Object.entries(flags.owners === true ? (before?.owners ?? {}) : {}))
    for (const path of pathsOf(group)) addOwner(owner, path)
  for (const [earlierPath, values] of Object.entries(before?.xattrs ?? {}))
    for (const path of pathsOf([earlierPath])) xattrs.set(path, values)
  for (const [earlierPath, bits] of Object.entries(flags.owners === true ? (before?.specialBits ?? {}) : {}))
    for (const path of pathsOf([earlierPath])) specialBits.set(path, bits)
  const links = [...inodes.values()].filter((group) => group.length > 1)
  if (!isRequested && links.length + owners.size + xattrs.size + specialBits.size === 0) return
  const metadata: Omit<Metadata, 'owners'> = { v: VERSION, links }
  if (flags.xattrs === true) metadata.xattrs = Object.fromEntries(xattrs)
  if (specialBits.size > 0) metadata.specialBits = Object.fromEntries(specialBits)
  yield {
    type: 'file',
    path: [METADATA_FILE],
    content: encodeMetadata(metadata, owners),
    attributes: METADATA_ATTRIBUTES
  }
}

/** Synchronous like the walk, because a call in the thread pool costs several times as much. */
const statsIfExists = (path: string): BigIntStats | undefined =>
  lstatSync(diskPath(path), { bigint: true, throwIfNoEntry: false })

/** The items of a JSON array. As strings, the paths of a whole tree would take twice the memory. */
function createPathList() {
  const pieces: Buffer[] = []
  const pending: string[] = []
  const flush = (): void => {
    const items = JSON.stringify(pending.splice(0)).slice(1, -1)
    if (items !== '') pieces.push(Buffer.from(pieces.length === 0 ? items : `,${items}`))
  }
  return {
    add(path: string): void {
      if (pending.push(path) === PATHS_PER_PIECE) flush()
    },
    end(): Buffer[] {
      flush()
      return pieces
    }
  }
}

type PathList = ReturnType<typeof createPathList>

/** The same line as `JSON.stringify` gives, in pieces. */
function encodeMetadata(
  { v, links, ...optional }: Omit<Metadata, 'owners'>,
  owners: ReadonlyMap<string, PathList>
): Buffer[] {
  const groups = [...owners].flatMap(([owner, paths], i) => [
    Buffer.from(`${i === 0 ? '' : ','}${JSON.stringify(owner)}:[`),
    ...paths.end(),
    Buffer.from(']')
  ])
  const [before, after] = [JSON.stringify({ v, links }).slice(0, -1), JSON.stringify(optional).slice(1)]
  return [
    Buffer.from(`${before},"owners":{`),
    ...groups,
    Buffer.from(`}${after === '}' ? '' : ','}${after}\n`)
  ]
}

/** A stored metadata file, without these paths. It does not say which of them are folders. */
export async function metadataWithout(
  content: AsyncIterable<Uint8Array>,
  isRemoved: (path: readonly string[], isDirectory: boolean) => boolean
): Promise<Uint8Array> {
  const bytes = await buffer(content)
  const before = parseMetadata(bytes.toString())
  if (before === undefined) return bytes
  const stays = (path: string): boolean => path === '' || !isRemoved(path.split('/'), true)
  const metadata: Metadata = {
    ...before,
    links: before.links.map((group) => group.filter(stays)).filter((group) => group.length > 1),
    owners: Object.fromEntries(
      Object.entries(before.owners).map(([owner, paths]) => [owner, paths.filter(stays)])
    ),
    ...(before.xattrs && {
      xattrs: Object.fromEntries(Object.entries(before.xattrs).filter(([path]) => stays(path)))
    }),
    ...(before.specialBits && {
      specialBits: Object.fromEntries(Object.entries(before.specialBits).filter(([path]) => stays(path)))
    })
  }
  return Buffer.from(`${JSON.stringify(metadata)}\n`)
}

/** Undefined for invalid text, or another version. */
export function parseMetadata(text: string): Metadata | undefined {
  try {
    const metadata = JSON.parse(text) as Metadata
    const groups = [
      ...metadata.links,
      ...Object.values(metadata.owners),
      ...Object.values(metadata.xattrs ?? {}).map(Object.values)
    ]
    const hasPaths = groups.every((group) => group.every((one) => typeof one === 'string'))
    const hasIds = Object.keys(metadata.owners).every((owner) => /^\d{1,10}:\d{1,10}$/.test(owner))
    const hasBits = Object.values(metadata.specialBits ?? {}).every(Number.isInteger)
    return metadata.v === VERSION && hasPaths && hasIds && hasBits ? metadata : undefined
  } catch {
    return undefined
  }
}
