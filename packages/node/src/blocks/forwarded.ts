/** A holder's part in a forwarded write: it fetches the blocks whose claims the writer has sent. */
import { setMaxListeners } from 'node:events'
import { CairnError, isPeerOnline, NOT_WANTED, type PeerId } from '@cairn/core'
import { blockBuffers } from '@cairn/store'
import type { OutEntry } from '../channels/frame.ts'
import type { Shell } from '../shell/shell.ts'

/** See `BulkServer.fetchForwarded`. An entry stays without bytes if they are stored or cannot be fetched. */
export async function fetchForwarded(
  { core, id, reads, store, during }: Pick<Shell, 'core' | 'id' | 'reads' | 'store' | 'during'>,
  entries: OutEntry[],
  { forwarder, bytes }: { forwarder: PeerId; bytes: number },
  gone: AbortSignal
): Promise<OutEntry[]> {
  if (forwarder === id || !isPeerOnline(core.holders, forwarder)) return entries
  const heads = await during(store.heads(entries.map(({ key }) => key)))
  const abort = new AbortController()
  const stop = (): void => abort.abort(NOT_WANTED)
  let leftBytes = bytes
  const complete = async (entry: OutEntry, i: number): Promise<OutEntry> => {
    if (entry.bytes !== undefined || heads[i] !== undefined) return entry
    try {
      const block = await reads.forwarded(entry.key, forwarder, abort.signal)
      leftBytes -= block.uncompressedSize ?? block.bytes.length
      if (leftBytes >= 0) return { ...entry, ...block, verified: true }
      blockBuffers.give(block.bytes)
      stop() // the writer has understated the size, for which memory was reserved
    } catch (error) {
      if (error !== NOT_WANTED && !CairnError.is(error)) throw error
    }
    return entry
  }
  setMaxListeners(entries.length, abort.signal)
  gone.throwIfAborted()
  gone.addEventListener('abort', stop)
  return await Promise.all(entries.map(complete)).finally(() => gone.removeEventListener('abort', stop))
}
