/**
 * Flooding of the admission ledger. The handshake makes two ledgers equal; after that each node sends its
 * changes to every connected peer. A peer that does not confirm is disconnected, so that it has to pass a new
 * handshake. Connected nodes therefore agree, and nothing needs to be polled.
 */
import { CairnError, decode, encode, fromHex, ledgerCodec, type PeerId, toHex } from '@cairn/core'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { Gatekeeper } from '../home/gatekeeper.ts'
import type { RpcResponder } from './rpc.ts'
import type { Transport } from './transport-types.ts'

const DIGEST = 'ledger-digest'
const MERGE = 'ledger-merge'

export interface LedgerSync {
  /** Resolves once the peer has stored this node's ledger. Dials if needed. @throws CairnError */
  withPeer(peer: PeerId): Promise<void>
  /** Call for each new connection: the ledger may have changed during its handshake. */
  connected(peer: PeerId): void
}

export function syncLedgers(
  gatekeeper: Gatekeeper,
  transport: Pick<Transport, 'ask' | 'disconnect' | 'connectedPeers'>,
  rpcHandlers: Map<string, RpcResponder>
): LedgerSync {
  const serialize = serialQueueByKey()
  /** Peers with an exchange that has not begun, and so will include every change until then. */
  const queued = new Set<PeerId>()
  const ledgerFor = (peer: PeerId): Uint8Array => {
    if (gatekeeper.admits(peer)) return encode(ledgerCodec, gatekeeper.admission().ledger)
    throw new CairnError('WRONG_SECRET', `${peer} is no longer a node of this network`)
  }
  const merge = async (peer: PeerId, theirs: Uint8Array): Promise<void> => {
    if (gatekeeper.admits(peer) && (await gatekeeper.merge(decode(ledgerCodec, theirs)))) return
    transport.disconnect(peer)
    throw new CairnError('WRONG_SECRET', `${peer} and this node disagree on which nodes were expelled`)
  }
  const ask = async (peer: PeerId, subject: string, content: Uint8Array): Promise<Uint8Array> => {
    const answer = await transport.ask(peer, subject, content)
    if (answer !== undefined) return answer
    throw new CairnError('WRONG_VERSION', `${peer} does not answer requests for its admission ledger`)
  }
  const withPeer: LedgerSync['withPeer'] = (peer) =>
    serialize(peer, async () => {
      queued.delete(peer)
      const theirs = toHex(await ask(peer, DIGEST, new Uint8Array()))
      if (theirs !== gatekeeper.admission().digest) await merge(peer, await ask(peer, MERGE, ledgerFor(peer)))
    })
  const push = (peer: PeerId): void => {
    if (!gatekeeper.isRotated() || queued.has(peer)) return
    queued.add(peer)
    withPeer(peer).catch(() => transport.disconnect(peer)) // the next handshake retries, and logs a refusal
  }
  rpcHandlers.set(DIGEST, async () => {
    await gatekeeper.update((own) => own) // never confirm a ledger that could not be saved
    return fromHex(gatekeeper.admission().digest)
  })
  rpcHandlers.set(MERGE, async (from, theirs) => {
    await merge(from, theirs)
    return ledgerFor(from)
  })
  gatekeeper.onChange(() => {
    for (const peer of transport.connectedPeers()) if (gatekeeper.admits(peer)) push(peer)
  })
  return { withPeer, connected: push }
}
