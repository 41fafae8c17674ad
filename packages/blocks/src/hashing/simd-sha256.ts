/**
 * Multi-buffer SHA-256 for CPUs without SHA instructions: four or eight lanes (`simd-program.ts`), chosen by
 * measurement. A variant that is slower than OpenSSL or gives other digests is not used.
 */
import { hash, randomBytes } from 'node:crypto'
import { setFlagsFromString } from 'node:v8'
import { isV8TuningEnabled } from '../memory/v8-opt-in.ts'
import { LAYOUT, lanesProgram, type MemoryLayout, type Width } from './simd-program.ts'

/** Threshold in MiB/s. CPUs without SHA instructions reach half of it, others twice as much. */
const SHA_INSTRUCTIONS_RATE = 800
/** Repetitions and size of each measurement. The fastest run counts. */
const TRIES = 6
const SAMPLE_BYTES = 131_072

/** V8 fuses vector pairs into AVX2 only with an experimental flag, set while this module compiles. */
const CAN_WIDEN = process.arch === 'x64'
const WIDE_FLAGS = CAN_WIDEN ? ['experimental-wasm-revectorize'] : []
/**
 * Tiered and lazy compilation are disabled meanwhile: they would prevent fusing and distort the measurement.
 */
const TIERING_FLAGS = ['liftoff', 'wasm-lazy-compilation']

function fastestMs(work: () => unknown): number {
  const once = (): number => {
    const startedMs = performance.now()
    work()
    return performance.now() - startedMs
  }
  return Math.min(...Array.from({ length: TRIES }, once))
}

/** Detects SHA instructions by timing, since there is no portable query. Takes about a millisecond. */
export function hasShaInstructions(digest: typeof hash = hash): boolean {
  const bytes = new Uint8Array(SAMPLE_BYTES)
  return (1_000 / fastestMs(() => digest('sha256', bytes))) * (SAMPLE_BYTES / 2 ** 20) > SHA_INSTRUCTIONS_RATE
}

/** The compiled module and initial memory contents, as passed to workers. */
export interface Lanes {
  module: WebAssembly.Module
  width: Width
  /** K and the initial state (fractional parts of the roots of the first primes), repeated per lane. */
  constants: Uint32Array
  start: Uint32Array
  places: MemoryLayout
}

export function createLanes(width: Width): Lanes {
  const primes: number[] = []
  for (let n = 2; primes.length < 64; n++) if (primes.every((prime) => n % prime !== 0)) primes.push(n)
  const parts = (roots: readonly number[]): Uint32Array =>
    Uint32Array.from(roots.flatMap((root) => new Array<number>(width).fill((root % 1) * 2 ** 32)))
  return {
    module: compile(lanesProgram(width)),
    width,
    constants: parts(primes.map(Math.cbrt)),
    start: parts(primes.slice(0, 8).map(Math.sqrt)),
    places: LAYOUT
  }
}

function compile(bytes: Uint8Array<ArrayBuffer>): WebAssembly.Module {
  if (!isV8TuningEnabled()) return new WebAssembly.Module(bytes)
  const set = (on: readonly string[], off: readonly string[]): void =>
    setFlagsFromString([...on.map((flag) => `--${flag}`), ...off.map((flag) => `--no-${flag}`)].join(' '))
  set(WIDE_FLAGS, TIERING_FLAGS)
  try {
    return new WebAssembly.Module(bytes)
  } finally {
    set(TIERING_FLAGS, WIDE_FLAGS)
  }
}

export interface SimdVariant {
  lanes: Lanes
  /** The smallest batch that beats hashing the blocks one by one. */
  least: number
}

/** Undefined if OpenSSL is as fast, or if V8 has no SIMD (before SSE4.1). Takes tens of milliseconds. */
export function chooseLanes(digest: typeof hash = hash): SimdVariant | undefined {
  if (hasShaInstructions(digest) || !WebAssembly.validate(lanesProgram(4))) return undefined
  const blocks = Array.from({ length: 8 }, () => randomBytes(SAMPLE_BYTES / 4))
  const singleMs = fastestMs(() => digest('sha256', blocks[0] as Uint8Array))
  let best: (SimdVariant & { msPerBlock: number }) | undefined
  for (const width of CAN_WIDEN && isV8TuningEnabled() ? ([8, 4] as const) : ([4] as const)) {
    const [lanes, batch] = [createLanes(width), blocks.slice(0, width)]
    const hashBatch = hashBeside(lanes)
    if (`${hashBatch(batch)}` !== `${batch.map((bytes) => digest('sha256', bytes))}`) continue
    const ms = fastestMs(() => hashBatch(batch))
    if (ms / width < (best?.msPerBlock ?? singleMs))
      best = { lanes, least: Math.max(2, Math.floor(ms / singleMs) + 1), msPerBlock: ms / width }
    // Four lanes cannot be twice as fast as OpenSSL.
    if (best !== undefined && 2 * best.msPerBlock < singleMs) break
  }
  return best && { lanes: best.lanes, least: best.least }
}

/**
 * Returns a function that hashes up to `width` equally long blocks. Workers run this function's source text,
 * so all its dependencies are parameters.
 */
export function hashBeside(lanes: Lanes): (blocks: readonly Uint8Array[]) => string[] {
  const { module, width, constants, start, places } = lanes
  const { exports } = new WebAssembly.Instance(module)
  const { memory, run } = exports as { memory: WebAssembly.Memory; run(bytes: number): void }
  const bytes = Buffer.from(memory.buffer)
  const state = new Uint32Array(memory.buffer, places.state, 8 * width)
  bytes.set(new Uint8Array(constants.buffer), places.constants)
  const pieceOf = (lane: number): number => places.pieces + lane * places.apart
  return (blocks) => {
    const length = blocks[0]?.length ?? 0
    state.set(start)
    let done = 0
    while (length - done >= 64) {
      const piece = Math.min(places.bytes, (length - done) & ~63)
      // `set` may copy out of shared memory byte by byte (`memory/copy.ts`)
      for (const [lane, block] of blocks.entries())
        bytes.fill(block.subarray(done, done + piece), pieceOf(lane), pieceOf(lane) + piece)
      run(piece)
      done += piece
    }
    const rest = length - done
    const last = rest < 56 ? 64 : 128
    for (const [lane, block] of blocks.entries()) {
      const at = pieceOf(lane)
      bytes.fill(0, at, at + last).set(block.subarray(done), at)
      bytes[at + rest] = 0x80
      bytes.writeBigUInt64BE(BigInt(length) * 8n, at + last - 8)
    }
    run(last)
    const word = (lane: number, i: number): string =>
      (state[width * i + lane] as number).toString(16).padStart(8, '0')
    return blocks.map((_, lane) => [0, 1, 2, 3, 4, 5, 6, 7].map((i) => word(lane, i)).join(''))
  }
}
