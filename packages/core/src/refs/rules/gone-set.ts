/**
 * The gone set: one bit for each put of a pin whose removal was dropped. The id of such a put is a *dot*: a
 * random run and a counter, as in a dotted version vector. The set only grows, and sets merge by union.
 */
import { bytes, type Codec, hex, list, struct } from '../../base/codec.ts'

export const RUN_BYTES = 7
/** Puts per run, so that its bitmap has at most 1 KiB. Sixteen dots fit a metadata value. */
export const RUN_PUTS_MAX = 8_192
/** Runs in one encoded set. A node stores and sends its set in 256 parts. */
const RUNS_MAX = 65_536

const DOT = /^([0-9a-f]{14})\.(0|[1-9]\d{0,3})$/

/** For each run, a bitmap whose lowest bit stands for the counter 0. */
export type GoneSet = Map<string, bigint>

export interface Dot {
  readonly run: string
  readonly counter: number
}

export const dotText = ({ run, counter }: Dot): string => `${run}.${counter}`

/** Undefined for any other id of a put. */
export function parseDot(id: string): Dot | undefined {
  const [, run, counter] = DOT.exec(id) ?? []
  return run === undefined || Number(counter) >= RUN_PUTS_MAX ? undefined : { run, counter: Number(counter) }
}

export function isGone(gone: GoneSet, { run, counter }: Dot): boolean {
  return ((gone.get(run) ?? 0n) >> BigInt(counter)) % 2n === 1n
}

/** Whether this dot, or a later one of its run, has been used. */
export function isRunAhead(gone: GoneSet, { run, counter }: Dot): boolean {
  return (gone.get(run) ?? 0n) >> BigInt(counter) > 0n
}

export function goneSetOf(dots: Iterable<Dot>): GoneSet {
  const gone: GoneSet = new Map()
  for (const { run, counter } of dots) gone.set(run, (gone.get(run) ?? 0n) | (1n << BigInt(counter)))
  return gone
}

/** Returns whether `gone` has grown. */
export function addGone(gone: GoneSet, added: Iterable<readonly [string, bigint]>): boolean {
  let hasGrown = false
  for (const [run, bits] of added) {
    const before = gone.get(run) ?? 0n
    if ((before | bits) === before) continue
    gone.set(run, before | bits)
    hasGrown = true
  }
  return hasGrown
}

const runsCodec = list(struct({ run: hex(RUN_BYTES), bitmap: bytes(RUN_PUTS_MAX / 8) }), RUNS_MAX)

function bitmapOf(bits: bigint): Uint8Array {
  const digits = bits.toString(16)
  return Uint8Array.fromHex(digits.length % 2 === 0 ? digits : `0${digits}`)
}

/** Equal sets have equal bytes. */
export const goneSetCodec: Codec<GoneSet> = {
  write(out, gone) {
    const sorted = [...gone].sort(([a], [b]) => (a < b ? -1 : 1))
    runsCodec.write(
      out,
      sorted.map(([run, bits]) => ({ run, bitmap: bitmapOf(bits) }))
    )
  },
  read: (from) =>
    new Map(runsCodec.read(from).map(({ run, bitmap }) => [run, BigInt(`0x0${bitmap.toHex()}`)]))
}
