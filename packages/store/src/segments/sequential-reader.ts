/**
 * Reads a segment from start to end in large steps, each byte once. It uses O_DIRECT if possible, because an
 * intact cached page would hide corruption on disk.
 */
import fs from 'node:fs'
import { promisify } from 'node:util'
import { isErrno, storeError } from './disk-errors.ts'
import { readAround } from './files.ts'
import { ALIGN_BYTES } from './format.ts'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)
const readFd = promisify(fs.read)

/** Least bytes per read. If other requests move a disk's head in between, the seek back costs a fifth. */
const STEP_BYTES = 4 * 1024 * 1024
const WASM_PAGE_BYTES = 65_536

export class SequentialReader {
  readonly #path: string
  readonly #allocate: typeof aligned
  #fd: number
  /** The segment's size. Nothing after it is read ahead. */
  readonly #size: number
  #memory: Buffer = Buffer.alloc(0)
  /** The range of the file that is at the start of `#memory`. */
  #start = 0
  #end = 0

  private constructor(path: string, fd: number, size: number, allocate: typeof aligned) {
    this.#path = path
    this.#allocate = allocate
    this.#fd = fd
    this.#size = size
  }

  /** Undefined if the file does not exist. */
  static async open(path: string, size: number, allocate = aligned): Promise<SequentialReader | undefined> {
    const { O_RDONLY, O_DIRECT = 0 } = fs.constants
    for (const flags of [O_RDONLY | O_DIRECT, O_RDONLY]) {
      try {
        return new SequentialReader(path, await openFd(path, flags), size, allocate)
      } catch (cause) {
        if (isErrno(cause, 'ENOENT')) return undefined
        if (!isErrno(cause, 'EINVAL')) throw storeError(cause, `cannot read ${path}`)
      }
    }
    return undefined
  }

  /**
   * Up to `length` bytes at a page-aligned offset: fewer at the file's end, and zeros for unreadable pages.
   * They are valid until the next call.
   */
  async read(offset: number, length: number): Promise<Buffer> {
    if (offset < this.#start || offset + length > this.#end) await this.#advance(offset, length)
    return this.#memory.subarray(offset - this.#start, Math.min(offset + length, this.#end) - this.#start)
  }

  close(): Promise<void> {
    return closeFd(this.#fd)
  }

  /** Keeps the whole pages from `offset` on, and reads what follows them. */
  async #advance(offset: number, length: number): Promise<void> {
    const alignedEnd = this.#end - (this.#end % ALIGN_BYTES)
    const from = offset >= this.#start ? Math.max(offset, alignedEnd) : offset
    const to = Math.max(offset + length, Math.min(from + STEP_BYTES, this.#size))
    const bytes = Math.ceil((to - offset) / ALIGN_BYTES) * ALIGN_BYTES
    const old = this.#memory
    if (old.length < bytes)
      this.#memory = this.#allocate(Math.max(bytes, Math.min(2 * STEP_BYTES, this.#size)))
    if (from > offset) old.copy(this.#memory, 0, offset - this.#start, from - this.#start)
    this.#start = offset
    this.#end = from
    const target = this.#memory.subarray(from - offset, bytes)
    this.#end += (await readAround(target, from, (part, at) => this.#readAt(part, at))).length
  }

  /** Reopens the file without O_DIRECT if the kernel refuses the alignment. */
  async #readAt(part: Buffer, at: number): Promise<Buffer> {
    const read = () => readFd(this.#fd, part, 0, part.length, at)
    const { bytesRead } = await read().catch(async (cause) => {
      if (!isErrno(cause, 'EINVAL')) throw cause
      const direct = this.#fd
      this.#fd = await openFd(this.#path, fs.constants.O_RDONLY)
      await closeFd(direct)
      return await read()
    })
    return part.subarray(0, bytesRead)
  }
}

/** O_DIRECT needs page-aligned memory. WebAssembly memory is aligned; a Buffer is not. */
function aligned(bytes: number): Buffer {
  return Buffer.from(new WebAssembly.Memory({ initial: Math.ceil(bytes / WASM_PAGE_BYTES) }).buffer)
}
