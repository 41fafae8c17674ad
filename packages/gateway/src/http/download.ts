/** Bytes as the body of an answer, as fast as the reader takes them. */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { blockBuffers } from '@cairn/node'
import { write } from './streams.ts'

export interface Head {
  status: number
  headers: OutgoingHttpHeaders
}

/**
 * Sends bytes. The first ones are fetched before the head is sent, so that the answer can still say why they
 * can't be had.
 * @throws what the source throws, TIMEOUT when the reader takes too little
 */
export async function sendBytes(
  res: ServerResponse,
  source: AsyncIterable<Uint8Array>,
  { status, headers, signal }: Head & { signal: AbortSignal }
): Promise<void> {
  const bytes = source[Symbol.asyncIterator]()
  try {
    let next = await bytes.next()
    res.writeHead(status, headers)
    for (; next.done !== true; next = await bytes.next()) {
      const piece = next.value
      blockBuffers.share(piece) // the source may use it again once the next is asked for, and not all is sent
      await write(res, piece, { signal, onTaken: () => blockBuffers.give(piece) })
    }
    res.end()
  } finally {
    await bytes.return?.()
  }
}
