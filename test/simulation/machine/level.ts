/**
 * The part of `classic-level` that the store uses. A database is one file with a sorted table. A batch is
 * atomic, and durable only once it or a later one is synced. The lock ends with its process.
 */
import type { Inode } from './disk.ts'
import { absolute, fileCallsOf } from './file-calls.ts'
import { diskOperation } from './fs.ts'
import { errnoError, type Process } from './machine.ts'
import { Table } from './table.ts'

type Bytes = string | Uint8Array
type Write = readonly [key: string, value: Buffer | undefined]
type Range = Partial<Record<'gt' | 'gte' | 'lt' | 'lte', Bytes>> & { limit?: number; reverse?: boolean }

interface LevelOptions {
  keyEncoding?: string
  valueEncoding?: string
  createIfMissing?: boolean
  errorIfExists?: boolean
}

const lockHolders = new WeakMap<Inode, Process>()

const keyOf = (key: Bytes): string => (Buffer.isBuffer(key) ? key : Buffer.from(key)).toString('latin1')
const decode = (bytes: Buffer, encoding = 'utf8') =>
  encoding === 'buffer' || encoding === 'view' ? Buffer.from(bytes) : `${bytes}`

class Level {
  readonly location: string
  readonly #process: Process
  readonly #options: LevelOptions
  #file: Inode | undefined

  constructor(process: Process, location: string, options: LevelOptions) {
    this.#process = process
    this.location = location
    this.#options = options
  }

  async open(): Promise<void> {
    this.#file ??= await diskOperation(this.#process, () => this.#lock()).catch((cause: unknown) => {
      throw Object.assign(errnoError('LEVEL_DATABASE_NOT_OPEN', this.location), { cause })
    })
  }

  async close(): Promise<void> {
    const file = this.#file
    this.#file = undefined
    if (file !== undefined) await diskOperation(this.#process, () => lockHolders.delete(file), true)
  }

  getSync(key: Bytes) {
    this.#process.machine.rowsRead++
    const value = this.#opened().table?.get(keyOf(key))
    return value && decode(value, this.#options.valueEncoding)
  }

  async getMany(keys: readonly Bytes[]) {
    const values = keys.map((key) => this.getSync(key))
    return await diskOperation(this.#process, () => values)
  }

  async get(key: Bytes) {
    return (await this.getMany([key]))[0]
  }

  async hasMany(keys: readonly Bytes[]): Promise<boolean[]> {
    return (await this.getMany(keys)).map((value) => value !== undefined)
  }

  put(key: Bytes, value: Bytes, options?: { sync?: boolean }): Promise<void> {
    return this.batch().put(key, value).write(options)
  }

  del(key: Bytes, options?: { sync?: boolean }): Promise<void> {
    return this.batch().del(key).write(options)
  }

  async clear(range: Range = {}): Promise<void> {
    await this.#write(this.#entries(range).map(([key]) => [key, undefined]))
  }

  /** Deleted rows take no space here. */
  async compactRange(): Promise<void> {
    this.#opened()
  }

  batch() {
    const writes: Write[] = []
    const add = (key: Bytes, value: Buffer | undefined): typeof batch => {
      writes.push([keyOf(key), value])
      return batch
    }
    const batch: {
      readonly length: number
      put(key: Bytes, value: Bytes): typeof batch
      del(key: Bytes): typeof batch
      write(options?: { sync?: boolean }): Promise<void>
    } = {
      get length() {
        return writes.length
      },
      put: (key, value) => add(key, Buffer.from(value)),
      del: (key) => add(key, undefined),
      write: (options) => this.#write(writes, options?.sync)
    }
    return batch
  }

  iterator(range: Range = {}) {
    const { valueEncoding } = this.#options
    return this.#iterate(range, ([key, value]) => [this.#decodeKey(key), decode(value, valueEncoding)])
  }

  keys(range: Range = {}) {
    return this.#iterate(range, ([key]) => this.#decodeKey(key))
  }

  #decodeKey(key: string) {
    return decode(Buffer.from(key, 'latin1'), this.#options.keyEncoding)
  }

  /** An iterator reads a snapshot. */
  #iterate<T>(range: Range, itemOf: (entry: [string, Buffer]) => T) {
    const entries = this.#entries(range)
    let position = 0
    const nextv = (count: number) => {
      const next = entries.slice(position, position + count)
      position += next.length
      this.#process.machine.rowsRead += next.length
      return diskOperation(this.#process, () => next.map(itemOf))
    }
    return {
      nextv,
      seek(target: Bytes): void {
        const wanted = keyOf(target)
        const index = entries.findIndex(([key]) => (range.reverse ? key <= wanted : key >= wanted))
        position = index < 0 ? entries.length : index
      },
      all: () => nextv(entries.length),
      async close() {},
      async *[Symbol.asyncIterator]() {
        yield* await nextv(entries.length)
      }
    }
  }

  #entries({ limit = -1, reverse, ...bounds }: Range): [string, Buffer][] {
    const [gt, gte, lt, lte] = [bounds.gt, bounds.gte, bounds.lt, bounds.lte].map((key) => key && keyOf(key))
    const entries = this.#opened().table!.range({ gt, gte, lt, lte })
    if (reverse) entries.reverse()
    return limit < 0 ? entries : entries.slice(0, limit)
  }

  async #write(writes: readonly Write[], isSync = false): Promise<void> {
    const file = this.#opened()
    const { disk } = this.#process.machine
    const apply = (all: readonly Write[]): void => {
      for (const [key, value] of all) file.table?.set(key, value)
    }
    const write = (): void => {
      if (disk.writeError === 'ENOSPC') throw errnoError('LEVEL_IO_ERROR', 'No space left on device')
      if (disk.writeError === 'EIO') throw errnoError('LEVEL_IO_ERROR', 'Input/output error')
      const previous = writes.map(([key]): Write => [key, file.table?.get(key)])
      apply(writes)
      disk.record(file, { undo: () => apply(previous) })
      if (isSync) disk.sync(file)
    }
    await diskOperation(this.#process, write, isSync)
  }

  #opened(): Inode {
    if (this.#file === undefined) throw errnoError('LEVEL_DATABASE_NOT_OPEN', this.location)
    return this.#file
  }

  #lock(): Inode {
    const { disk } = this.#process.machine
    const { createIfMissing = true, errorIfExists = false } = this.#options
    const path = fileIn(this.location)
    const found = disk.lookup(path)
    if (found && lockHolders.get(found)?.isDead === false) throw errnoError('LEVEL_LOCKED', path)
    if (found && errorIfExists) throw errnoError('LEVEL_IO_ERROR', path)
    if (!found && !createIfMissing) throw errnoError('LEVEL_IO_ERROR', `${path} does not exist`)
    const calls = fileCallsOf(this.#process)
    calls.mkdir(this.location, { recursive: true })
    calls.open(path, 'a')
    const file = disk.lookup(path)!
    file.table ??= new Table()
    disk.sync(file) // LevelDB turns its log into a synced table when it opens
    lockHolders.set(file, this.#process)
    return file
  }
}

function fileIn(location: string): string {
  return absolute(`${location}/CURRENT`)
}

export function levelOf(process: Process) {
  class ClassicLevel extends Level {
    constructor(location: string, options: LevelOptions = {}) {
      super(process, location, options)
    }

    /** A database that has lost its one file is empty. */
    static async repair(location: string): Promise<void> {
      const level = new ClassicLevel(location)
      await level.open()
      await level.close()
    }

    static destroy(location: string): Promise<void> {
      return diskOperation(process, () => fileCallsOf(process).rm(fileIn(location), { force: true }))
    }
  }
  return { ClassicLevel }
}
