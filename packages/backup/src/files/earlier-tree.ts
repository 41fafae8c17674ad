/**
 * Earlier states of a backup, read as one tree in which the newest version of each path wins. It yields
 * their entries for a new state, except for Cairn's own directories, which earlier Cairn versions stored.
 */
import {
  CODECS,
  type GetBlock,
  readDirectory,
  readFile,
  readNode,
  resolvePath,
  type TreeEntry
} from '@cairn/blocks'
import type { KnownFile } from '@cairn/client/internal'
import { CairnError } from '@cairn/core'
import { kindByFiles, MARKER_BYTES_MAX } from './own-directories.ts'

type Cid = KnownFile['cid']
type Path = readonly string[]

/** The versions of one entry, newest first. */
export type Versions = readonly Cid[]

/** Looks up a file that the name retains, so that it need not be fetched and stored again. */
export type Reuse = (path: Path, cid: Cid) => KnownFile | undefined

export interface EarlierTree {
  /** The version of a path in one state, if it has one. */
  versionsAt(root: Cid, path: Path): Promise<Versions>
  /** The entries of a directory, sorted by name. */
  childrenOf(versions: Versions): Promise<Map<string, Versions>>
  /** Yields an entry and all below it at `path`, depth first. */
  entriesOf(versions: Versions, path: Path, reuse?: Reuse): AsyncGenerator<TreeEntry, void>
  /** The first `length` bytes of a file. */
  textOf(cid: Cid, length: number): Promise<string | undefined>
}

/** A leaf is not fetched, so its node has no size. */
export async function nodeOf(cid: Cid, getBlock: GetBlock) {
  return readNode(cid, cid.code === CODECS.raw ? new Uint8Array(0) : await getBlock(cid))
}

/** @param onFailure called for each part that cannot be fetched, which is then left out */
export function earlierTree(getBlock: GetBlock, onFailure: (error: CairnError) => void): EarlierTree {
  /** For each root, the directories above its last lookup, since a walk asks for neighbours in a row. */
  const opened = new Map<Cid, { name: string | undefined; children: Map<string, Versions> }[]>()
  const fail = (error: unknown): undefined => {
    if (!CairnError.is(error)) throw error
    onFailure(error)
  }

  async function childrenOf(versions: Versions): Promise<Map<string, Versions>> {
    const children = new Map<string, Versions>()
    for (const directory of versions) {
      try {
        const { type } = await nodeOf(directory, getBlock)
        if (type === 'file' || type === 'symlink') continue
        for await (const { name, cid } of readDirectory(directory, getBlock)) {
          const newer = children.get(name) ?? []
          if (!newer.some((one) => one.equals(cid))) children.set(name, [...newer, cid])
        }
      } catch (error) {
        fail(error)
      }
    }
    return new Map([...children].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  async function textOf(cid: Cid, length: number): Promise<string | undefined> {
    const pieces: Uint8Array[] = []
    try {
      for await (const piece of readFile(cid, getBlock, { length })) pieces.push(piece)
      return Buffer.concat(pieces).toString()
    } catch (error) {
      return fail(error)
    }
  }

  async function textAt(directory: Cid, path: Path): Promise<string | undefined> {
    try {
      const cid = await resolvePath(directory, path, getBlock)
      if ((await nodeOf(cid, getBlock)).type !== 'file') return undefined
      return await textOf(cid, MARKER_BYTES_MAX)
    } catch (error) {
      return CairnError.is(error, 'NOT_FOUND') ? undefined : fail(error)
    }
  }

  async function* entriesOf(versions: Versions, path: Path, reuse?: Reuse): AsyncGenerator<TreeEntry, void> {
    const [cid] = versions
    if (cid === undefined) return
    const content = { [Symbol.asyncIterator]: () => readFile(cid, getBlock) }
    const known = reuse?.(path, cid)
    if (known !== undefined) return yield { type: 'file', path, content, known, size: known.size }
    const node = await nodeOf(cid, getBlock).catch(fail)
    if (node === undefined) return
    const entry = { path, ...(node.attributes && { attributes: node.attributes }) }
    if (node.type === 'symlink') return yield { type: 'symlink', ...entry, target: node.target }
    if (node.type === 'file') {
      const skip = (error: unknown): boolean => fail(error) ?? true
      return yield { type: 'file', ...entry, content, size: node.size, skip }
    }
    const children = await childrenOf(versions)
    const candidate = { name: path.at(-1) ?? '', names: [...children.keys()] }
    if (await kindByFiles({ ...candidate, textOf: (below) => textAt(cid, below) })) return
    yield { type: 'directory', ...entry }
    for (const [name, child] of children) yield* entriesOf(child, [...path, name], reuse)
  }

  async function versionsAt(root: Cid, path: Path): Promise<Versions> {
    const open = opened.get(root) ?? []
    opened.set(root, open)
    let versions: Versions = [root]
    for (const [depth, name] of path.entries()) {
      let directory = open[depth]
      if (directory === undefined || directory.name !== path[depth - 1]) {
        directory = { name: path[depth - 1], children: await childrenOf(versions) }
        open.splice(depth, open.length, directory)
      }
      versions = directory.children.get(name) ?? []
    }
    return versions
  }

  return { versionsAt, childrenOf, entriesOf, textOf }
}
