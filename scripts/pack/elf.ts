/** The dynamic-linking tables of a 64-bit little-endian ELF file (System V ABI), as views of its bytes. */

const PT_LOAD = 1
const PT_DYNAMIC = 2
const PF_X = 1
const SHT_DYNSYM = 11
const SHF_EXECINSTR = 4
const DT_NEEDED = 1
const DT_STRTAB = 5
const DT_SYMTAB = 6
const DT_VERSYM = 0x6fff_fff0
const DT_VERNEED = 0x6fff_fffe
const DT_VERNEEDNUM = 0x6fff_ffff
const DYNAMIC_BYTES = 16
const SYMBOL_BYTES = 24
const VER_NDX_GLOBAL = 1
/** The loader resolves such a symbol within its own file. */
const STV_HIDDEN = 2
const CODE_ALIGNMENT = 16

/** Every change is made in place, and moves nothing else. */
export interface Elf {
  /** `e_machine`. */
  readonly machine: number
  /** The symbols that the file imports from a library. */
  importsFrom(library: string): string[]
  /** Appends code to the executable segment, in the padding before the next, and binds an import to it. */
  define(symbol: string, code: Uint8Array): void
  /** Removes a library from which nothing is imported any more. */
  dropLibrary(library: string): void
}

/** @throws Error, also in every method, if the file does not have the expected structure */
export function openElf(file: Buffer): Elf {
  if (file.toString('latin1', 0, 6) !== '\x7fELF\x02\x01')
    throw new Error('not a 64-bit little-endian ELF file')
  const table = (at: number, count: number, bytes: number): Buffer[] =>
    Array.from({ length: count }, (_, i) => file.subarray(at + i * bytes, at + (i + 1) * bytes))
  const segments = table(u64(file, 32), file.readUInt16LE(56), file.readUInt16LE(54))
  const sections = table(u64(file, 40), file.readUInt16LE(60), file.readUInt16LE(58))
  const loaded = segments.filter((header) => header.readUInt32LE(0) === PT_LOAD).map(segmentOf)
  const dynamic = segmentOf(
    one(segments, 'dynamic segment', (header) => header.readUInt32LE(0) === PT_DYNAMIC)
  )
  const entries = table(dynamic.offset, dynamic.size / DYNAMIC_BYTES, DYNAMIC_BYTES)

  const entryOf = (tag: number) => one(entries, `dynamic entry ${tag}`, (entry) => u64(entry, 0) === tag)
  /** The file offset of the table that a dynamic entry points to. */
  const offsetOf = (tag: number): number => {
    const at = u64(entryOf(tag), 8)
    const segment = one(loaded, 'segment', ({ address, size }) => address <= at && at < address + size)
    return segment.offset + at - segment.address
  }
  const [strings, versions] = [offsetOf(DT_STRTAB), offsetOf(DT_VERSYM)]
  const stringAt = (at: number): string =>
    file.toString('latin1', strings + at, file.indexOf(0, strings + at))
  const dynsym = one(sections, 'symbol table', (header) => header.readUInt32LE(4) === SHT_DYNSYM)
  const symbols = table(offsetOf(DT_SYMTAB), u64(dynsym, 32) / SYMBOL_BYTES, SYMBOL_BYTES).map(
    (entry, i) => ({
      entry,
      name: stringAt(entry.readUInt32LE(0)),
      version: file.subarray(versions + 2 * i)
    })
  )

  /** The offsets of a linked list whose items have the distance to the next at `nextAt`. */
  const listAt = (first: number, nextAt: number): number[] => {
    const distance = file.readUInt32LE(first + nextAt)
    return [first, ...(distance === 0 ? [] : listAt(first + distance, nextAt))]
  }
  /** The list of `Elf64_Verneed`, and the item of one library. */
  const versionNeeds = (library: string) => {
    const all = listAt(offsetOf(DT_VERNEED), 12)
    return { all, own: one(all, library, (at) => stringAt(file.readUInt32LE(at + 4)) === library) }
  }

  return {
    machine: file.readUInt16LE(18),
    importsFrom(library) {
      const { own } = versionNeeds(library)
      const indexes = listAt(own + file.readUInt32LE(own + 8), 12).map((at) => file.readUInt16LE(at + 6))
      return symbols.filter(({ version }) => indexes.includes(version.readUInt16LE())).map(({ name }) => name)
    },
    define(symbol, code) {
      const text = one(loaded, 'executable segment', ({ header }) => (header.readUInt32LE(4) & PF_X) !== 0)
      const start = Math.ceil(text.size / CODE_ALIGNMENT) * CODE_ALIGNMENT
      const size = start + code.length
      const isInTheWay = ({ offset, address }: Segment): boolean =>
        (offset > text.offset && offset < text.offset + size) ||
        (address > text.address && address < text.address + size)
      const padding = file.subarray(text.offset + text.size, text.offset + size)
      if (loaded.some(isInTheWay) || padding.some((byte) => byte !== 0))
        throw new Error(`no space for ${symbol} after the executable segment`)
      file.set(code, text.offset + start)
      text.size = size
      for (const at of [32, 40]) setU64(text.header, at, size) // in the file, and in memory

      const { entry, version } = one(symbols, symbol, ({ name }) => name === symbol)
      const section = sections.findLastIndex((header) => (u64(header, 8) & SHF_EXECINSTR) !== 0)
      entry.writeUInt8(STV_HIDDEN, 5)
      entry.writeUInt16LE(section, 6)
      setU64(entry, 8, text.address + start)
      version.writeUInt16LE(VER_NDX_GLOBAL)
    },
    dropLibrary(library) {
      const { all, own } = versionNeeds(library)
      const [previous, distance] = [all[all.indexOf(own) - 1], file.readUInt32LE(own + 12)]
      if (previous === undefined) setU64(entryOf(DT_VERNEED), 8, u64(entryOf(DT_VERNEED), 8) + distance)
      else file.writeUInt32LE(distance === 0 ? 0 : own + distance - previous, previous + 12)
      setU64(entryOf(DT_VERNEEDNUM), 8, all.length - 1)

      const isNeeded = (entry: Buffer) => u64(entry, 0) === DT_NEEDED && stringAt(u64(entry, 8)) === library
      const at = dynamic.offset + DYNAMIC_BYTES * entries.indexOf(one(entries, library, isNeeded))
      file.copyWithin(at, at + DYNAMIC_BYTES, dynamic.offset + dynamic.size)
    }
  }
}

interface Segment {
  header: Buffer
  offset: number
  address: number
  size: number
}

function segmentOf(header: Buffer): Segment {
  return { header, offset: u64(header, 8), address: u64(header, 16), size: u64(header, 32) }
}

const u64 = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at))
const setU64 = (bytes: Buffer, at: number, value: number) => bytes.writeBigUInt64LE(BigInt(value), at)

function one<T>(items: readonly T[], what: string, matches: (item: T) => boolean): T {
  const found = items.filter(matches)
  if (found.length !== 1) throw new Error(`${what}: the ELF file has ${found.length} instead of one`)
  return found[0] as T
}
