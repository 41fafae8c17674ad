/** Assembly of decrypted content into a blob, which a browser may move to disk, or run out of space for. */

/** Size of the parts of an assembled file, bytes. */
const PART_BYTES = 32 * 1024 * 1024
/** A browser never displays a blob of this type as a page, but still plays and draws it. */
export const OPAQUE = { type: 'application/octet-stream' }

export class NoBlobSpaceError extends Error {
  override readonly name = 'NoBlobSpaceError'

  constructor(cause: unknown) {
    super('It is too large for this browser window. Use a window that is not private.', {
      cause
    })
  }
}

/** @throws NoBlobSpaceError */
export async function assemble(file: AsyncIterable<Uint8Array>): Promise<Blob> {
  const parts: Blob[] = []
  const pieces: BlobPart[] = []
  let bytes = 0
  for await (const piece of file) {
    pieces.push(piece as BlobPart)
    bytes += piece.length
    if (bytes < PART_BYTES) continue
    parts.push(await checkedBlob(pieces.splice(0)))
    bytes = 0
  }
  return await checkedBlob([...parts, ...pieces])
}

/** Chromium returns a blob even if it has no space for it. Only a read fails, and a download is cancelled. */
async function checkedBlob(parts: BlobPart[]): Promise<Blob> {
  try {
    const blob = new Blob(parts, OPAQUE)
    await blob.slice(-1).arrayBuffer()
    return blob
  } catch (cause) {
    throw new NoBlobSpaceError(cause)
  }
}
