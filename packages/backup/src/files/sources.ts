/** The paths of one put or backup. Several paths form one tree, which starts at their common parent. */
import { stat } from 'node:fs/promises'
import { isAbsolute, join, relative, resolve, sep } from 'node:path'
import type { TreeEntry } from '@cairn/blocks'
import { type WalkPathOptions, walkPath } from '@cairn/blocks/fs'
import { pathBelow } from '@cairn/blocks/node'
import { CairnError, safe } from '@cairn/core'

export interface Sources {
  /** The only path, which is `-` for stdin, or the common parent. */
  readonly root: string
  /** Each path on disk and in the tree, in the order of a depth-first walk. */
  readonly paths: readonly { readonly onDisk: string; readonly inTree: readonly string[] }[]
}

/** @throws CairnError BAD_REQUEST if the paths cannot form one tree */
export function sourcesOf(typed: readonly string[]): Sources {
  const [first = '.'] = typed
  if (typed.length > 1 && typed.includes('-')) throw refusal('stdin (-) cannot be combined with other paths')
  // With the trailing separator, a folder sorts directly before everything in it.
  const sorted = [...new Set(typed.map((path) => join(resolve(path), sep)))].sort()
  if (sorted.length === 1) return { root: first, paths: [{ onDisk: first, inTree: [] }] }
  let root = resolve(first)
  for (const [i, path] of sorted.entries()) {
    const previous = sorted[i - 1]
    if (previous !== undefined && path.startsWith(previous))
      throw refusal(`${safe(resolve(path))} is inside ${safe(resolve(previous))}`)
    if (isAbsolute(relative(root, path))) throw refusal(`${safe(resolve(path))} is on another drive`)
    while (relative(root, path).split(sep)[0] === '..') root = resolve(root, '..')
  }
  const paths = sorted.map((path) => ({ onDisk: resolve(path), inTree: relative(root, path).split(sep) }))
  return { root, paths }
}

/** Whether an absolute path is one of the paths, or lies inside one. */
export function includesPath({ paths }: Sources, path: string): boolean {
  return paths.some(({ onDisk }) => join(path, sep).startsWith(join(resolve(onDisk), sep)))
}

/** The root of the tree of recorded paths. Unlike `sourcesOf`, it accepts those of another system. */
export function commonParent([first = '.', ...others]: readonly string[]): string {
  let root = resolve(first)
  for (const path of others)
    while (pathBelow(root, path) === undefined && root !== resolve(root, '..')) root = resolve(root, '..')
  return root
}

const refusal = (message: string) =>
  new CairnError('BAD_REQUEST', message, { hint: 'leave it out, or back it up under another name' })

/**
 * Like `walkPath`, with the paths of the tree. Ignore rules apply to each path separately, and the folders
 * above the paths have no attributes.
 */
export function walkSources({ paths }: Sources, options: WalkPathOptions): AsyncIterable<TreeEntry> {
  const [only] = paths
  return only?.inTree.length === 0 ? walkPath(only.onDisk, options) : walkSeveral(paths, options)
}

async function* walkSeveral(paths: Sources['paths'], options: WalkPathOptions): AsyncGenerator<TreeEntry> {
  const { known, enters, onRead } = options
  for (const { onDisk, inTree } of paths) {
    const entries = walkPath(onDisk, {
      ...options,
      ...(known && { known: (path, stats) => known(inTree.concat(path), stats) }),
      ...(enters && { enters: (one) => enters({ ...one, path: [...inTree, ...one.path] }) }),
      onRead: (path, ...read) => onRead?.([...inTree, ...path], ...read)
    })
    for await (const entry of entries) yield { ...entry, path: inTree.concat(entry.path) }
  }
}

/** False also for a path that cannot be examined. That error shows when the path is used. */
export async function isDirectoryAt(path: string): Promise<boolean> {
  const [result] = await Promise.allSettled([stat(path)])
  return result.status === 'fulfilled' && result.value.isDirectory()
}
