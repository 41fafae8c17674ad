/**
 * Zstandard in browsers, which only decompress. The decoder is loaded on first use. It is plain JavaScript,
 * because WebAssembly would need a weaker Content-Security-Policy.
 */
import { CairnError } from '@cairn/core'

export function compress(_bytes: Uint8Array): Uint8Array | undefined {
  return undefined
}

export async function compressAll(texts: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
  return texts.map(compress)
}

/** Returns at most `length` bytes, which the caller must verify. @throws Error for a malformed frame */
export async function decompress(frame: Uint8Array, length: number): Promise<Uint8Array> {
  const decoder = await import('fzstd').catch((cause: unknown) => {
    throw new CairnError('INTERNAL', 'the zstd decoder could not be loaded', {
      hint: 'check the connection, and reload the page',
      cause
    })
  })
  // With an output buffer, the decoder ignores the sizes that the frame declares.
  return decoder.decompress(frame, new Uint8Array(length))
}
