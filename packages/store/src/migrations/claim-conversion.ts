/**
 * Background conversion of signed claims to unsigned ones, one segment at a time. It is a compaction, which
 * drops the signatures of what it moves, and so is crash-safe in the same way. A segment is rewritten if that
 * pays; otherwise only its claims are, and their old proofs stay in the file until it is compacted.
 */
import { type PeerId, withoutSignature } from '@cairn/core'
import type { SegmentRow } from '../catalog/catalog.ts'
import { dropSegment, isScarce, PURGE_AMPLIFICATION } from '../maintenance/compact.ts'
import { type CompactContext, evacuate } from '../maintenance/evacuate.ts'
import { ALIGN_BYTES } from '../segments/format.ts'
import { scanSegment } from '../segments/scan.ts'

/** A conversion may add bytes at first, so it needs this fraction of the capacity to be free. */
const FREE_MIN = 1 / 16

/**
 * Converts the oldest segment that may have signed claims. Returns false if none can be converted now.
 * @param owner the key whose claims need no signature, if there is one
 */
export async function convertClaims(context: CompactContext, owner: PeerId | undefined): Promise<boolean> {
  if (owner === undefined) return false
  const { segments, writer, freeSpace, limiter } = context
  const [segment, row] = [...segments].find(([, { converted }]) => !converted) ?? []
  if (segment === undefined || row === undefined) return false
  if (isScarce(freeSpace, FREE_MIN) || writer.readOnly) return false
  const saved = await signatureBytes(context, segment, owner)
  if (limiter.stopped) return false
  if (saved > 0) {
    if (segment === writer.segment) await writer.seal()
    const claimsOnly = row.live - saved > PURGE_AMPLIFICATION * saved
    if (!(await evacuate(context, segment, { isThrottled: true, claimsOnly }))) return false
    if (!claimsOnly) await dropSegment(context, segment)
  }
  await writer.setSegment(segment, { converted: true })
  return true
}

/** The bytes by which the segment's proofs are longer than their unsigned form. Reads only its records. */
async function signatureBytes(context: CompactContext, segment: number, owner: PeerId): Promise<number> {
  const { files, nonce, segments, limiter } = context
  const { size } = segments.get(segment) as SegmentRow
  let bytes = 0
  for await (const { record, section } of scanSegment({ files, nonce, segment, from: ALIGN_BYTES, size })) {
    for (const { offset, length } of record.proofs) {
      bytes += length - (withoutSignature(section.subarray(offset, offset + length), owner)?.length ?? length)
    }
    await limiter.spend(section.length)
    if (limiter.stopped) break
  }
  return bytes
}
