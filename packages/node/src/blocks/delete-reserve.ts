/**
 * Admission to the space reserved for deletes. Deleting an object writes new tree nodes, which a full store
 * would refuse. The sender announces their keys first, and the receiver admits those for a short time.
 */
import { type BlockKey, blockKeyCodec, createLru, decode, encode, list, type PeerId } from '@cairn/core'
import type { Entry } from '@cairn/store'
import type { Shell } from '../shell/shell.ts'

type DeleteReserveDeps = Pick<Shell, 'id' | 'network' | 'store' | 'transport' | 'rpcHandlers'>

const SUBJECT = 'delete reserve'
/** Keys per announcement. A commit of 1,000 deletes rewrites a few thousand nodes at most. */
const KEYS_MAX = 8_192
/** Lifetime of an announcement, ms: the timeout of a put. */
const ADMITTED_MS = 60_000
const OK = Uint8Array.of(1)
const keysCodec = list(blockKeyCodec, KEYS_MAX)

const createAdmitted = () =>
  createLru<BlockKey, true>({ max: 2 * KEYS_MAX, ttl: { ms: ADMITTED_MS, nowMs: () => performance.now() } })
const admitted = new WeakMap<Shell['store'], ReturnType<typeof createAdmitted>>()

function admit({ store }: DeleteReserveDeps, keys: readonly BlockKey[]): void {
  const known = admitted.get(store) ?? createAdmitted()
  admitted.set(store, known)
  for (const key of keys) known.set(key, true)
}

/** Not offered to other persons, who could exhaust the reserve. */
export function serveDeleteReserve(shell: DeleteReserveDeps): void {
  if (shell.network.personal) return
  shell.rpcHandlers.set(SUBJECT, async (_, message) => {
    admit(shell, decode(keysCodec, message))
    return OK
  })
}

/** A node that is still starting ignores the RPC, and refuses the blocks if it is full. */
export async function announceReserved(
  shell: DeleteReserveDeps,
  to: PeerId,
  keys: readonly BlockKey[]
): Promise<void> {
  if (to === shell.id) admit(shell, keys)
  else await shell.transport.ask(to, SUBJECT, encode(keysCodec, keys.slice(0, KEYS_MAX)))
}

/** Marks the entries that were announced. */
export function withReserve({ store }: Pick<Shell, 'store'>, entries: readonly Entry[]): readonly Entry[] {
  const known = admitted.get(store)
  if (known === undefined) return entries
  return entries.map((entry) => (known.peek(entry.key) ? { ...entry, reserve: true } : entry))
}
