/**
 * Compression of the signed claims in a frame, to about a twentieth. The proofs of one change repeat its
 * header and signature, which zstd removes. Hashes do not compress, so those that the receiver can compute
 * are set to zero first: most of each Merkle path, and the block's own key, with which a proof usually ends.
 */
import { hash } from 'node:crypto'
import { zstdInline } from '@cairn/blocks/hashing'
import { BLOCK_BYTES_MAX, type BlockKey, deriveOmittedHashes, omitDerivableHashes } from '@cairn/core'

/** Every signed claim is longer than this, and every unsigned one shorter. Those are not worth the time. */
const SIGNED_PROOF_BYTES_MIN = 128
/** The codec's limit. */
export const UNPACKED_BYTES_MAX = BLOCK_BYTES_MAX

/** The blocks of a frame, each with the lengths of its proofs. */
type Layout = readonly { key: BlockKey; proofs: readonly number[] }[]

const sha256 = (bytes: Uint8Array): Uint8Array => hash('sha256', bytes, 'buffer')

/** The bytes of these entries' proofs, or 0 if they are mostly unsigned. */
function signedProofBytes(entries: readonly { proofs: readonly Uint8Array[] }[]): number {
  const proofs = entries.flatMap((entry) => entry.proofs)
  const bytes = proofs.reduce((sum, { length }) => sum + length, 0)
  return bytes >= SIGNED_PROOF_BYTES_MIN * proofs.length ? bytes : 0
}

/** One zstd frame of all proofs. Undefined if they are better sent as they are. */
export function packProofs(
  entries: readonly { key: BlockKey; proofs: readonly Uint8Array[] }[]
): Uint8Array | undefined {
  const proofs = entries.flatMap((entry) => entry.proofs)
  const bytes = signedProofBytes(entries)
  if (proofs.length < 2 || bytes === 0 || bytes > UNPACKED_BYTES_MAX) return undefined
  const input = Buffer.concat(proofs)
  const layout = entries.map(({ key, proofs }) => ({ key, proofs: proofs.map(({ length }) => length) }))
  const views = viewsOf(input, layout)
  omitDerivableHashes(views.map(({ proof }) => proof))
  for (const view of views) toggleKey(view)
  const output = new Uint8Array(bytes)
  const [length] = zstdInline({ zstd: 'compress', input, output, lengths: [bytes] })
  return length ? output.subarray(0, length) : undefined
}

/** The proofs, end to end. Undefined unless the frame is intact and has exactly the bytes of the layout. */
export function unpackProofs(packed: Uint8Array, layout: Layout): Uint8Array | undefined {
  const bytes = layout.flatMap(({ proofs }) => proofs).reduce((sum, length) => sum + length, 0)
  const output = new Uint8Array(bytes)
  const [length] = zstdInline({ zstd: 'decompress', input: packed, output })
  if (length !== bytes) return undefined
  const views = viewsOf(output, layout)
  for (const view of views) toggleKey(view)
  deriveOmittedHashes(
    views.map(({ proof }) => proof),
    sha256
  )
  return output
}

interface ProofView {
  readonly key: BlockKey
  readonly proof: Uint8Array
}

function viewsOf(all: Uint8Array, layout: Layout): ProofView[] {
  let end = 0
  return layout.flatMap(({ key, proofs }) =>
    proofs.map((length) => {
      end += length
      return { key, proof: all.subarray(end - length, end) }
    })
  )
}

/** XORs the end of a proof with the block's key. A second call undoes the first. */
function toggleKey({ key, proof }: ProofView): void {
  const bytes = Buffer.from(key, 'hex')
  const end = proof.subarray(Math.max(0, proof.length - bytes.length))
  for (let i = 0; i < end.length; i++) end[i] = (end[i] as number) ^ (bytes[i] as number)
}
