/**
 * The decision whether a write waits for compression. It does, unless it is part of a fast upload that
 * neither a line nor a disk limits. The holders then compress its blocks later, each by itself
 * (`store/src/maintenance/compress.ts`).
 */
import { isAsFast, isOnline, members, offersSpace } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

type DeferralDeps = Pick<Shell, 'core' | 'store' | 'compression'>

/** Uploads up to this rate are compressed at once, with a tenth of a core. So is a burst of one second. */
export const UNHURRIED_BYTES_PER_SECOND = 8_000_000
/** On a slower line, fewer bytes save more time than one core takes to compress them. */
const FAST_LINE_BYTES_PER_SECOND = 64_000_000
/** Free space for a minute of uncompressed blocks. A store compresses them sooner when space is scarce. */
const SPACE_BYTES_MIN = 4 * 2 ** 30

/** A leaky bucket for each node: the bytes by which its uploads are ahead of the unhurried rate. */
const excesses = new WeakMap<DeferralDeps['core'], { bytes: number; atMs: number }>()

export function compressesNow(
  shell: DeferralDeps,
  blocks: readonly { bytes?: Uint8Array | undefined }[],
  nowMs = performance.now()
): boolean {
  if (!shell.compression.isOn()) return false
  const earlier = excesses.get(shell.core) ?? { bytes: 0, atMs: nowMs }
  const excess = Math.max(0, earlier.bytes - ((nowMs - earlier.atMs) / 1_000) * UNHURRIED_BYTES_PER_SECOND)
  const added = blocks.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
  excesses.set(shell.core, { bytes: Math.min(excess + added, 2 * UNHURRIED_BYTES_PER_SECOND), atMs: nowMs })
  return excess < UNHURRIED_BYTES_PER_SECOND || !hasFastLines(shell) || !hasSpace(shell)
}

function hasFastLines({ core: { uplink } }: DeferralDeps): boolean {
  return uplink.reporting.values().every((peer) => isAsFast(uplink, peer, FAST_LINE_BYTES_PER_SECOND))
}

/** Other nodes announce only their capacity, and whether they are full. */
function hasSpace({ core, store }: DeferralDeps): boolean {
  const { capacity, diskBytes } = store.usage()
  const storing = members(core.membership).filter((one) => isOnline(one.state) && offersSpace(one))
  if (storing.some((member) => member.full || member.capacity < SPACE_BYTES_MIN)) return false
  return capacity === 0 || capacity - diskBytes >= SPACE_BYTES_MIN
}
