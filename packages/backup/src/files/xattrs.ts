/** Extended attributes of files and directories, through an optional native addon. Values are in base64. */
import { chmod, lstat } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { diskPath } from '@cairn/blocks/fs'
import { CairnError, isError } from '@cairn/core'

type Addon = typeof import('@napi-rs/xattr')
export type Xattrs = Record<string, string>

/** Set by the operating system on nearly every file, so their loss is not worth a note. */
const ROUTINE = /^(?:security\.selinux|com\.apple\.(?:provenance|quarantine|lastuseddate|macl))/
const OWNER_WRITE = 0o200

let loaded: Addon | Error | undefined

function load(): Addon | Error {
  try {
    loaded ??= createRequire(import.meta.url)('@napi-rs/xattr') as Addon
  } catch (error) {
    loaded = error as Error
  }
  return loaded
}

function addon(): Addon {
  const cause = load()
  if (!isError(cause)) return cause
  throw new CairnError('BAD_REQUEST', 'this installation cannot access extended attributes', {
    hint: 'leave out --xattrs, or install cairn-store with npm on Linux, macOS or FreeBSD',
    cause
  })
}

/** True if a backup without `--xattrs` loses attributes of this path. False if that cannot be determined. */
export function losesXattrs(path: string): boolean {
  const library = load()
  try {
    return !isError(library) && library.listAttributesSync(path).some((name) => !ROUTINE.test(name))
  } catch {
    return false // the file system has none, or the file is gone
  }
}

/** Undefined if they cannot be read, which includes paths that are not UTF-8. */
export function readXattrs(path: string): Xattrs | undefined {
  const { listAttributesSync, getAttributeSync } = addon()
  try {
    const names = listAttributesSync(path).sort()
    const values = names.map((name) => getAttributeSync(path, name)?.toString('base64'))
    return values.includes(undefined)
      ? undefined
      : Object.fromEntries(names.map((name, i) => [name, `${values[i]}`]))
  } catch {
    return undefined
  }
}

/** Returns false if an attribute was refused, for lack of privileges or of support in the file system. */
export async function writeXattrs(path: string, xattrs: Xattrs): Promise<boolean> {
  const { setAttribute } = addon()
  const { mode } = await lstat(diskPath(path))
  const isReadOnly = (mode & OWNER_WRITE) === 0
  if (isReadOnly) await chmod(diskPath(path), mode | OWNER_WRITE)
  const results = await Promise.allSettled(
    Object.entries(xattrs).map(([name, value]) => setAttribute(path, name, Buffer.from(value, 'base64')))
  )
  if (isReadOnly) await chmod(diskPath(path), mode)
  return results.every(({ status }) => status === 'fulfilled')
}
