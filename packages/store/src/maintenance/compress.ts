/**
 * Deferred compression of the blocks that a fast upload has left uncompressed. Each part of a segment is
 * sampled once. If that promises enough, the segment is compacted with compression, so it is crash-safe in
 * the same way.
 */
import { compress } from '@cairn/blocks/node'
import type { SegmentRow } from '../catalog/catalog.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { scanSegment } from '../segments/scan.ts'
import { dropSegment, isScarce, PURGE_AMPLIFICATION } from './compact.ts'
import { type CompactContext, evacuate } from './evacuate.ts'

/** The least saving for which a segment is rewritten, and so the least growth that is sampled. */
const SAVING_BYTES_MIN = 4 * 1024 * 1024
/** The block at each multiple of this many uncompressed bytes is a sample. */
const SAMPLE_STRIDE_BYTES = 1024 * 1024
/** Of a larger block, only so much is compressed. */
const SAMPLE_BYTES_MAX = 32 * 1024
/** A segment waits this long for an idle store, ms. It outlasts most imports, which need the CPU. */
const DEFERRAL_MS_MAX = 6 * 3_600_000

/** Whether a segment is still to be sampled or compressed. */
export const awaitsCompression = (row: SegmentRow): boolean => hasGrown(row) || pays(row)

/**
 * Samples or compresses one segment. Returns false if none is due. It stops when a request arrives, and the
 * next call continues with the blocks that are left.
 */
export async function compressOne(
  context: CompactContext,
  { isIdle, nowMs }: { isIdle(): boolean; nowMs: number }
): Promise<boolean> {
  const { segments, writer, freeSpace } = context
  if (writer.readOnly) return false
  const isUrgent = isScarce(freeSpace)
  const isDue = ({ madeAtMs = 0 }: SegmentRow) => isUrgent || nowMs - madeAtMs > DEFERRAL_MS_MAX || isIdle()
  const [segment, row] = [...segments].find(([, one]) => awaitsCompression(one) && isDue(one)) ?? []
  if (segment === undefined || row === undefined) return false
  if (hasGrown(row)) {
    await sample(context, segment, row)
    return !context.limiter.stopped
  }
  if (segment === writer.segment) await writer.seal()
  const options = { isThrottled: !isUrgent, compresses: true, shouldStop: () => !isDue(row) }
  if (!(await evacuate(context, segment, options))) return false
  await dropSegment(context, segment)
  return true
}

const hasGrown = ({ size, sampled }: SegmentRow): boolean => size - (sampled?.end ?? 0) >= SAVING_BYTES_MIN

function pays({ size, live, sampled }: SegmentRow): boolean {
  const saving = ((sampled?.saving ?? 0) * live) / size
  return saving >= SAVING_BYTES_MIN && live - saving <= PURGE_AMPLIFICATION * saving
}

/** Adds the estimated saving of the groups that have not been sampled yet to the segment's row. */
async function sample(
  context: CompactContext,
  segment: number,
  { size, sampled }: SegmentRow
): Promise<void> {
  const { files, nonce, writer, limiter } = context
  const from = sampled?.end ?? ALIGN_BYTES
  let saving = sampled?.saving ?? 0
  let unsampledBytes = 0
  for await (const { record, section } of scanSegment({ files, nonce, segment, from, size })) {
    for (const block of record.blocks.filter(({ uncompressedSize }) => uncompressedSize === undefined)) {
      unsampledBytes += block.size
      if (unsampledBytes < SAMPLE_STRIDE_BYTES) continue
      const length = Math.min(block.size, SAMPLE_BYTES_MAX)
      const offset = record.offset + block.offset + Math.floor((block.size - length) / 2)
      const frame = await compress(await files.read(segment, offset, length))
      saving += Math.round(unsampledBytes * (1 - (frame?.bytes.length ?? length) / length))
      unsampledBytes = 0
    }
    await limiter.spend(section.length)
    if (limiter.stopped) return
  }
  await writer.setSegment(segment, { sampled: { end: size, saving } })
}
