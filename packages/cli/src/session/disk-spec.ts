/** Parser for a disk as people give it: `PATH` or `PATH:SIZE`. */
import { homedir } from 'node:os'
import { CairnError } from '@cairn/core'
import { parseSize } from './parse.ts'

export interface DiskSpec {
  path: string
  /** Bytes. */
  capacity?: number
}

/**
 * The part after the last colon is a size if it has no slash. So `D:\cairn` is a path, and a folder with a
 * colon in its name is written with a final slash or with a size.
 */
export function parseDisk(text: string): DiskSpec {
  const [, before, size] = /^(.*):([^:/\\]*)$/.exec(text) ?? []
  const isDrive = /^[a-z]:$/i.test(text)
  const path = before === undefined || isDrive ? text : before
  if (path.trim() === '') {
    throw new CairnError('BAD_REQUEST', `${JSON.stringify(text)} names no folder`, {
      hint: 'write it as /mnt/disk1 or /mnt/disk1:4TB'
    })
  }
  const spec = { path: withHome(path) }
  if (size === undefined || isDrive) return spec
  const capacity = parseSize(size, `a size for ${path}`)
  if (capacity > 0) return { ...spec, capacity }
  throw new CairnError('BAD_REQUEST', `${size} is not a size for ${path}: a disk needs space`, {
    hint: `omit the size, or stop using the disk: cairn disk drain ${path}`
  })
}

/** A shell does not expand `~` in `--disk=~/a`, and neither does TOML. */
export function withHome(path: string): string {
  return path.replace(/^~(?=\/|$)/, () => homedir())
}
