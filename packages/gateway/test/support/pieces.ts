/** Seeded splitting of a message into the pieces in which a network might deliver it. */
import { seeded } from '@cairn/core'

const CUTS_MAX = 3
/** Parsers change their state at line ends, so some cuts fall within this many bytes of one. */
const NEAR_BYTES = 4

/** Returns an integer from 0 up to, but not including, the limit. */
export type Draw = (limit: number) => number

/** The pieces are views of `bytes`, and none is empty. */
export function splitAtRandom(bytes: Buffer, below: Draw, cutsMax = CUTS_MAX): Buffer[] {
  const cuts = Array.from({ length: below(cutsMax + 1) }, () => drawCut(bytes, below))
  const ends = [...cuts.sort((a, b) => a - b), bytes.length]
  return ends.map((end, i) => bytes.subarray(ends[i - 1] ?? 0, end)).filter(({ length }) => length > 0)
}

/** Half of the cuts fall anywhere. The others fall near a line end, or else near the end of the message. */
function drawCut(bytes: Buffer, below: Draw): number {
  const anywhere = below(bytes.length + 1)
  if (below(2) === 0) return anywhere
  const lineEnd = below(2) === 0 ? bytes.indexOf('\r\n', anywhere) : bytes.lastIndexOf('\r\n', anywhere)
  return Math.max(0, (lineEnd < 0 ? bytes.length : lineEnd) - NEAR_BYTES + below(2 * NEAR_BYTES + 1))
}

export function seededDraw(seed: number): Draw {
  const random = seeded(seed)
  return (limit) => Math.floor(random() * limit)
}
