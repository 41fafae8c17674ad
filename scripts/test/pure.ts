/**
 * Detection of pure tests, whose transitive imports do no I/O. They can share a process, which saves a Node
 * start that would take longer than the tests.
 */
import { dirname, join } from 'node:path'
import { importsOf, read } from '../../test/structure/source.ts'
import { textOf } from '../../test/structure/tree.ts'

const PACKAGES = /^(?:uvu|fast-check|multiformats|@noble)|^@cairn\/(?:core|blocks)$/
const OF_NODE = /^node:(?:assert|buffer|crypto|path|url|util|zlib)/

const known = new Map<string, boolean>()

export function isInMemory(path: string): boolean {
  const before = known.get(path)
  if (before !== undefined) return before
  known.set(path, true) // in an import cycle, the other imports decide
  const all = importsOf(read(textOf(path))).every(({ from }) => {
    if (from?.startsWith('.')) return isInMemory(join(dirname(path), from).replaceAll('\\', '/'))
    return from !== undefined && (PACKAGES.test(from) || OF_NODE.test(from))
  })
  known.set(path, all)
  return all
}
