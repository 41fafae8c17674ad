/**
 * The pins that are filled offline. Each has a title of its own. They take turns at the leaves of the base's
 * file, and rely on the claims of its upload. So every pinned block exists and is claimed, and the block
 * store is the same at every size.
 */
import { parseCid } from '@cairn/blocks'
import { decodePin, encodeField, fieldKey, metadataByKey, metadataEntries, withFields } from '@cairn/core'
import { siblingPinName, verifier } from '@cairn/node'
import { BLOCK_BYTES } from '../large-fill.ts'
import { archivedRecord } from './archives.ts'
import type { Base } from './base.ts'
import type { FilledRefs } from './fill.ts'

export const filledTitle = (index: number): string => `filled-${index}`

export async function filledPins(base: Base, count: number): Promise<FilledRefs> {
  const { leaves } = base
  const { sha256 } = verifier()
  const template = await archivedRecord(base, base.samples[0] as string)
  const { upload, uploads } = decodePin((await archivedRecord(base, base.file)).record) ?? {}
  const fields = { upload, uploads, blocks: 1, bytes: BLOCK_BYTES, digests: undefined }
  const common = withFields(metadataByKey(template.record.metadata), fields)
  const plain = metadataEntries(common)
  const flagged = metadataEntries(withFields(common, { hasSiblings: true }))
  const titleAt = plain.findIndex(({ key }) => key === fieldKey('title'))
  const roots = leaves.map((leaf) => parseCid(leaf).bytes)
  const isFirstOfRoot = (index: number): boolean => index < leaves.length
  return {
    count,
    template,
    nameOf(index) {
      const leaf = leaves[index % leaves.length] as string
      return isFirstOfRoot(index) ? leaf : siblingPinName(leaf, filledTitle(index), sha256)
    },
    fieldsOf(index) {
      const hasSiblings = isFirstOfRoot(index) && index + leaves.length < count
      const title = { key: fieldKey('title'), value: encodeField('title', filledTitle(index)) }
      return {
        root: roots[index % roots.length],
        metadata: (hasSiblings ? flagged : plain).with(titleAt, title)
      }
    }
  }
}
