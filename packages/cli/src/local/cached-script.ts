/**
 * Runs a bundled script from a V8 code cache. Node's own compile cache needs a file for each module, and
 * omits the bodies of functions. Here the first runs of each command add the functions that they have called.
 *
 * V8 checks only the length of the source, and crashes on a damaged cache. So the cache's name has the
 * checksum of the source, and its last bytes are its own checksum.
 */
import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cachedDataVersionTag } from 'node:v8'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

/** The start of a cache identifies V8's version, the length of the source, and the flags. */
const HEADER_BYTES = 16
const CHECKSUM_BYTES = 4

export interface CodeCache {
  /** The start of the paths of its files. */
  prefix: string
  command: string
  /** The runs of this command that extend the cache. */
  trainingRuns: number
  /** Asked at the exit. False if other runs would not need the functions of this one. */
  isTypical?(): boolean
}

/** @param meta the script's URL, and what it gets as `import.meta` */
export function runScript(meta: Pick<ImportMeta, 'url' | 'resolve'>, cache: CodeCache | undefined): void {
  const filename = fileURLToPath(meta.url)
  const source = readFileSync(filename)
  const compile = (cachedData?: Buffer) => new Script(source.toString('latin1'), { filename, cachedData })
  const script = cache === undefined ? compile() : compileCached(compile, crc32(source), cache)
  script.runInThisContext()(createRequire(filename), meta)
}

function compileCached(
  compile: (cachedData?: Buffer) => Script,
  sourceChecksum: number,
  { prefix, command, trainingRuns, isTypical }: CodeCache
): Script {
  const path = `${prefix}-${sourceChecksum}-${cachedDataVersionTag()}`
  /** Has one byte for each run of the command that has extended the cache. */
  const runs = `${path}.${command}`
  const cached = readCache(path)
  const script = compile(cached)
  if (cached !== undefined && sizeOf(runs) >= trainingRuns) return script
  const initial = cached ?? script.createCachedData()
  const save = (bytes: Buffer): void => {
    try {
      mkdirSync(dirname(path), { recursive: true })
      appendFileSync(runs, '.')
      // V8 discards the functions that have not run for a while.
      if (bytes.length > (readCache(path)?.length ?? 0)) writeCache(path, bytes)
    } catch {
      // A full or read-only disk costs only speed.
    }
  }
  if (cached === undefined) save(initial)
  // The next run starts with the initial flags. Those that Cairn changes do not affect bytecode.
  const header = Buffer.copyBytesFrom(initial, 0, HEADER_BYTES)
  process.once('exit', () => {
    if (isTypical?.() !== false) save(script.createCachedData().fill(header, 0, HEADER_BYTES))
  })
  return script
}

const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0

/** Undefined if the cache is missing, unreadable or damaged. */
function readCache(path: string): Buffer | undefined {
  try {
    const stored = readFileSync(path)
    const bytes = stored.subarray(0, -CHECKSUM_BYTES)
    return bytes.length > HEADER_BYTES && crc32(bytes) === stored.readUInt32LE(bytes.length)
      ? bytes
      : undefined
  } catch {
    return undefined
  }
}

function writeCache(path: string, bytes: Buffer): void {
  const checksum = Buffer.alloc(CHECKSUM_BYTES)
  checksum.writeUInt32LE(crc32(bytes))
  const part = `${path}.${process.pid}`
  try {
    writeFileSync(part, Buffer.concat([bytes, checksum]))
    renameSync(part, path)
  } finally {
    rmSync(part, { force: true })
  }
}
