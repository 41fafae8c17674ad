/**
 * A disk in memory. Every change leaves an undo record until it is synced, and a power cut undoes a random
 * suffix of each file's records. Syncing any file also commits all changes of directories, as ext4 does.
 */
import type { Hash } from 'node:crypto'
import type { Random } from './random.ts'
import type { Table } from './table.ts'

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512

interface Change {
  /** The bytes that a write has changed. */
  readonly range?: readonly [from: number, to: number]
  undo(): void
  /** Undoes only the end of the change. */
  tear?(random: Random): void
}

export interface Inode {
  readonly number: number
  /** Its file system. A directory with another device than its parent's is a mount point. */
  readonly device: number
  readonly createdMs: number
  /** Present in a directory. */
  readonly entries: Map<string, Inode> | undefined
  /** Present in the one file of a LevelDB. */
  table?: Table
  mode: number
  modifiedMs: number
  changedMs: number
  /** The content is the first `size` bytes. The rest is zero. */
  buffer: Buffer
  size: number
  /** Counts the changes of the content, so that readers can cache. */
  version: number
}

export function contentOf({ buffer, size }: Inode): Buffer {
  return buffer.subarray(0, size)
}

export class Disk {
  readonly root: Inode
  /** While set, every write fails with this code. */
  writeError: 'EIO' | 'ENOSPC' | undefined
  /** The unsynced changes of each file. Those of all directories are listed under the root. */
  readonly #unsynced = new Map<Inode, Change[]>()
  #lastInode = 1

  constructor() {
    this.root = this.createInode('directory', 0o755, 0)
  }

  createInode(type: 'file' | 'directory', mode: number, nowMs: number, device = 1): Inode {
    return {
      number: ++this.#lastInode,
      device,
      entries: type === 'directory' ? new Map() : undefined,
      mode,
      createdMs: nowMs,
      modifiedMs: nowMs,
      changedMs: nowMs,
      buffer: Buffer.alloc(0),
      size: 0,
      version: 0
    }
  }

  /** @param path absolute and normalized */
  lookup(path: string): Inode | undefined {
    let inode: Inode | undefined = this.root
    for (const name of path.split('/')) if (name !== '') inode = inode?.entries?.get(name)
    return inode
  }

  /** Sets or removes directory entries, atomically. */
  link(...links: (readonly [directory: Inode, name: string, inode: Inode | undefined])[]): void {
    const set = ([{ entries }, name, inode]: (typeof links)[number]): void =>
      void (inode === undefined ? entries?.delete(name) : entries?.set(name, inode))
    const previous = links.map(
      ([directory, name]) => [directory, name, directory.entries?.get(name)] as const
    )
    links.forEach(set)
    this.record(this.root, { undo: () => previous.forEach(set) })
  }

  write(inode: Inode, offset: number, bytes: Uint8Array): void {
    const { size } = inode
    const end = offset + bytes.length
    const overwritten = Buffer.from(contentOf(inode).subarray(offset, end))
    resize(inode, Math.max(size, end))
    inode.buffer.set(bytes, offset)
    const undoFrom = (from: number): void => {
      inode.buffer.set(overwritten.subarray(from - offset), from)
      resize(inode, from === offset ? size : Math.max(size, from))
    }
    this.record(inode, {
      range: [offset, end],
      undo: () => undoFrom(offset),
      tear(random) {
        const at = offset + random.below(bytes.length)
        undoFrom(Math.max(offset, at - (at % SECTOR_BYTES)))
      }
    })
  }

  truncate(inode: Inode, length: number): void {
    const { size } = inode
    const removed = Buffer.from(contentOf(inode).subarray(length))
    resize(inode, length)
    this.record(inode, {
      undo() {
        resize(inode, size)
        inode.buffer.set(removed, Math.min(length, size))
      }
    })
  }

  record(inode: Inode, change: Change): void {
    const changes = this.#unsynced.get(inode)
    if (changes === undefined) this.#unsynced.set(inode, [change])
    else changes.push(change)
  }

  sync(inode: Inode): void {
    this.#unsynced.delete(inode)
    this.#unsynced.delete(this.root)
  }

  /** Whether no unsynced write has touched these bytes. */
  isSynced(inode: Inode, from: number, to: number): boolean {
    return !this.#unsynced.get(inode)?.some(({ range }) => range && range[0] < to && from < range[1])
  }

  /** Bit rot: inverts one byte, and changes no time. */
  corrupt(inode: Inode, offset: number): void {
    inode.buffer[offset]! ^= 0xff
    inode.version++
  }

  syncAll(): void {
    this.#unsynced.clear()
  }

  /** Half of the files lose all unsynced changes. In the others, the last surviving write may be torn. */
  cutPower(random: Random): void {
    for (const changes of this.#unsynced.values()) {
      const surviving = random.below(2) * random.below(changes.length + 1)
      for (const change of changes.splice(surviving).reverse()) change.undo()
      if (random.below(2) === 0) changes.at(-1)?.tear?.(random)
    }
    this.syncAll()
  }

  /** An atomic snapshot, such as that of a virtual machine. It includes unsynced changes. */
  snapshot(): Disk {
    const copyOf = (inode: Inode): Inode => ({
      ...inode,
      buffer: Buffer.from(contentOf(inode)),
      entries: inode.entries && new Map([...inode.entries].map(([name, child]) => [name, copyOf(child)])),
      ...(inode.table && { table: inode.table.copy() })
    })
    const copy = new Disk()
    copy.#lastInode = this.#lastInode
    for (const [name, inode] of this.root.entries ?? []) copy.root.entries?.set(name, copyOf(inode))
    return copy
  }

  addTo(hash: Hash, inode = this.root): void {
    hash.update(contentOf(inode))
    for (const [key, value] of inode.table?.range({}) ?? []) hash.update(key).update(value)
    for (const [name, child] of inode.entries ?? []) this.addTo(hash.update(name), child)
  }
}

function resize(inode: Inode, size: number): void {
  if (size > inode.buffer.length) {
    const larger = Buffer.alloc(Math.max(size, 2 * inode.buffer.length))
    larger.set(contentOf(inode))
    inode.buffer = larger
  } else if (size < inode.size) inode.buffer.fill(0, size, inode.size)
  inode.size = size
  inode.version++
}
