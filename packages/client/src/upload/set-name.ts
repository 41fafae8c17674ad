/** Final step of a put under a name: points the ref to the new root, with size and digest metadata. */
import { wantsNothingSpared } from '@cairn/core'
import { factsOf } from '../names/put-metadata.ts'
import { nameNow } from '../names/read-before-update.ts'
import type { BringingRefs, Replaced } from '../names/ref-types.ts'
import type { Ref, RefSetOptions, RefWithReceipts } from '../names/refs.ts'
import { type SparingMeans, spareReplaced } from '../names/replaced-versions.ts'
import type { Ack, Outcome } from '../nodes/types.ts'
import type { UploadRoot } from '../nodes/upload-blocks.ts'

/** The most characters of a value in a ref's metadata. */
const VALUE_CHARS_MAX = 512

export type RefToPoint = RefSetOptions & { name: string }

export interface PointDependencies extends SparingMeans {
  refs: Pick<BringingRefs, 'get' | 'set' | 'owners' | 'bring'>
}

export interface Pointed {
  ref: RefWithReceipts
  replaced: Replaced | undefined
}

export async function pointRef(
  { refs, ...means }: PointDependencies,
  { name, signal, ...options }: RefToPoint,
  root: UploadRoot
): Promise<Pointed> {
  const before = await nameNow(refs, name, signal)
  const metadata = metadataOf(before, options, root)
  const ref = await refs.set(name, root.cid, {
    hide: root.encrypted !== undefined,
    ...options,
    signal,
    metadata
  })
  // Pin the replaced version only after the update succeeds. Until the next update the name still retains it,
  // and a bucket's old data is not deleted for some minutes.
  const isSparing = before !== undefined && !wantsNothingSpared(ref, options.keep)
  const replaced = isSparing ? await spareReplaced(means, before, { now: root.cid, signal }) : undefined
  return { ref, replaced }
}

function metadataOf(
  before: Ref | undefined,
  { metadata }: Pick<RefSetOptions, 'metadata'>,
  root: UploadRoot
): Record<string, string> {
  const given = { ...before?.metadata, ...metadata, ...digestsAfter(before, root) }
  return { ...given, ...factsOf(root, Object.keys(given)) }
}

/** Fast path for small content under a new name, in one request. Undefined if it does not apply. */
export async function pointNew(
  { refs }: Pick<PointDependencies, 'refs'>,
  { name, ...options }: RefToPoint,
  { root, car, ack }: { root: UploadRoot; car: Uint8Array; ack: Ack | undefined }
): Promise<{ ref: RefWithReceipts; stored: Outcome } | undefined> {
  const isPlain = root.encrypted === undefined && root.loose !== true
  const isFree = options.ifSequence === undefined && options.ifMatch === undefined
  if (!isPlain || !isFree) return undefined
  const metadata = metadataOf(undefined, options, root)
  return await refs.bring?.(name, { root: root.cid, car, ack }, { ...options, metadata })
}

/** The records of digests of what the ref keeps, the latest first, as a value of its metadata. */
function digestsAfter(before: Ref | undefined, { digests }: UploadRoot): Record<string, string> {
  if (digests === undefined) return {}
  const known = (before?.metadata.digests ?? '')
    .split(' ')
    .filter((cid) => cid !== '' && cid !== `${digests}`)
  const all = [`${digests}`, ...known]
  while (all.join(' ').length > VALUE_CHARS_MAX) all.pop()
  return { digests: all.join(' ') }
}
