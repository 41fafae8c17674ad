/**
 * Bucket objects as files and directories, in traversal order. Keys that are not valid paths (`a//b`, `../a`,
 * `a` beside `a/b`) are skipped and reported.
 */
import { CairnError } from '@cairn/core'
import { utf8 } from '../dag/dag-pb.ts'
import { badName, type LeaveOut, NESTING_MAX } from '../dag/names.ts'
import { compareKeys } from './keys.ts'
import type { StoredObject } from './object.ts'

export type PathEntry =
  | { readonly type: 'directory'; readonly path: readonly string[] }
  | { readonly type: 'object'; readonly path: readonly string[]; readonly object: StoredObject }

/**
 * Maximum length of a directory entry's name, bytes. This is the Linux limit; other systems count characters.
 */
const NAME_BYTES_MAX = 255
/** Maximum skipped keys listed in the error. */
const LISTED_MAX = 10

/** @param objects by key, without the prefix of the folder */
export async function* pathsOf(
  objects: AsyncIterable<StoredObject>,
  leaveOut: LeaveOut
): AsyncGenerator<PathEntry, void> {
  const open: string[] = []
  // Objects that may still collide with a later folder of the same name. Each key is a prefix of the next.
  const pending: StoredObject[] = []
  for await (const object of objects) {
    yield* release(object.key)
    pending.push(object)
  }
  yield* release(undefined)

  /** Releases the pending objects that can no longer collide with a folder, because `next` sorts after it. */
  function* release(next: string | undefined): Generator<PathEntry, void> {
    for (let last = pending.at(-1); last !== undefined; last = pending.at(-1)) {
      const folder = `${last.key}/`
      if (next?.startsWith(folder)) leaveOut(last.key, 'a directory has the same name')
      else if (next !== undefined && compareKeys(next, folder) < 0) return
      else yield* pathEntries(last)
      pending.pop()
    }
  }

  function* pathEntries(object: StoredObject): Generator<PathEntry, void> {
    const path = object.key.split('/')
    const isFolder = path.at(-1) === '' && path.length > 1 && object.size === 0
    if (isFolder) path.pop()
    if (!isPath(path)) return leaveOut(object.key, 'its key is not a valid path')
    const directories = isFolder ? path : path.slice(0, -1)
    let depth = 0
    while (depth < open.length && open[depth] === directories[depth]) depth++
    open.length = depth
    for (; depth < directories.length; depth++) {
      open.push(directories[depth] as string)
      yield { type: 'directory', path: [...open] }
    }
    if (!isFolder) yield { type: 'object', path, object }
  }
}

function isPath(path: readonly string[]): boolean {
  return path.length <= NESTING_MAX && path.every(isName)
}

function isName(name: string): boolean {
  return badName(name) === undefined && utf8.encode(name).length <= NAME_BYTES_MAX
}

export const ENCRYPTED_REASON = 'it has server-side encryption, which only S3 decrypts'

/** Collects skipped keys, to report them after all others were delivered. */
export function leftOut(): { add: LeaveOut; check(): void } {
  const listed: string[] = []
  let count = 0
  let encrypted = 0
  return {
    add(key, why) {
      if (why === ENCRYPTED_REASON) encrypted++
      if (count++ < LISTED_MAX) listed.push(`${JSON.stringify(key)} (${why})`)
    },
    /** @throws CairnError UNSAFE_PATH if any key was skipped */
    check() {
      if (count === 0) return
      const more = count > listed.length ? `, and ${count - listed.length} more` : ''
      const message = `left out: ${listed.join(', ')}${more}`
      const hints = [
        'all other objects were read',
        encrypted > 0 && 'download an encrypted one with an S3 client',
        encrypted < count && 'fetch a skipped one by its key: cairn cat NAME/KEY'
      ]
      throw new CairnError('UNSAFE_PATH', message, { hint: hints.filter(Boolean).join('; ') })
    }
  }
}
