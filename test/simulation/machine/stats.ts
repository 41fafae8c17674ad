/** The results of `stat` and `readdir` for a simulated inode. */
import { constants } from 'node:fs'
import type { Inode } from './disk.ts'

export interface StatOptions {
  bigint?: boolean
  throwIfNoEntry?: boolean
}

const no = (): boolean => false

function typeOf({ entries }: Inode) {
  return {
    isDirectory: () => entries !== undefined,
    isFile: () => entries === undefined,
    isSymbolicLink: no,
    isFIFO: no,
    isSocket: no,
    isBlockDevice: no,
    isCharacterDevice: no
  }
}

export function direntOf(name: string | Buffer, inode: Inode) {
  return { name, ...typeOf(inode) }
}

export function statsOf(inode: Inode, options?: StatOptions) {
  const { size, modifiedMs, changedMs, createdMs } = inode
  const numbers = {
    dev: inode.device,
    ino: inode.number,
    mode: inode.mode | (inode.entries ? constants.S_IFDIR : constants.S_IFREG),
    nlink: 1,
    uid: 0,
    gid: 0,
    size,
    blksize: 4096,
    blocks: Math.ceil(size / 512),
    mtimeMs: modifiedMs,
    ctimeMs: changedMs,
    birthtimeMs: createdMs
  }
  const common = { ...typeOf(inode), mtime: new Date(modifiedMs) }
  if (options?.bigint !== true) return { ...common, ...numbers }
  const nanoseconds = (ms: number): bigint => BigInt(Math.round(ms * 1000)) * 1000n
  return {
    ...common,
    ...Object.fromEntries(Object.entries(numbers).map(([key, value]) => [key, BigInt(Math.floor(value))])),
    mtimeNs: nanoseconds(modifiedMs),
    ctimeNs: nanoseconds(changedMs),
    birthtimeNs: nanoseconds(createdMs)
  }
}
