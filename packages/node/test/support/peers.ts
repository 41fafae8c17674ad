/** Real transports on loopback that record their events. */
import { createHash } from 'node:crypto'
import type { BlockKey, CairnError, PeerId } from '@cairn/core'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { OutEntry } from '../../src/channels/frame.ts'
import { openGatekeeper } from '../../src/home/gatekeeper.ts'
import { type Credentials, isByInvite, type Network, newNetwork } from '../../src/home/network.ts'
import type { BulkServer } from '../../src/net/bulk-server.ts'
import type { PrivateAdmission } from '../../src/net/private-handshake.ts'
import { openTransport } from '../../src/net/transport.ts'
import type { Transport, TransportLimits, TransportOptions } from '../../src/net/transport-types.ts'

export interface TestPeer extends AsyncDisposable {
  transport: Transport
  id: PeerId
  messages: { from: PeerId; text: string }[]
  /** "connected", "disconnected" and error codes, each with the end of the peer id, in order. */
  log: string[]
  rejections: { who: string; error: CairnError }[]
  found: PeerId[]
  blocks: Map<BlockKey, OutEntry>
}

export interface TestPeerOptions extends Pick<TransportOptions, 'routesTo' | 'isBehindNat' | 'egress'> {
  mdns?: boolean
  local?: boolean
  listen?: string[]
  advertise?: string[]
  limits?: Partial<TransportLimits>
  bulk?: Partial<BulkServer>
  /** False: bulk by libp2p streams alone. */
  bulkPort?: number | false
  responderOf?: TransportOptions['responderOf']
}

/** A bulk server that stores the received blocks in memory. */
function memoryServer(blocks: Map<BlockKey, OutEntry>): BulkServer {
  return {
    async receive(_from, entries) {
      for (const { bytes, ...entry } of entries) {
        blocks.set(entry.key, bytes === undefined ? entry : { ...entry, bytes: Buffer.from(bytes) })
      }
      return {
        items: entries.map(({ key }) => ({ key, outcome: 'held' })),
        receipt: Uint8Array.of(entries.length % 256)
      }
    },
    sizes: async (_from, keys) => keys.map((key) => blocks.get(key)?.bytes?.length),
    async read(_from, key) {
      const entry = blocks.get(key)
      return entry?.bytes && { bytes: entry.bytes, proofs: entry.proofs }
    },
    claims: async (_from, key) => blocks.get(key)?.proofs ?? []
  }
}

/** The options of a transport with these credentials. In a private network its ledger is in memory. */
export async function membershipOf(
  admission: Credentials,
  privateKey: Ed25519PrivateKey
): Promise<Pick<TransportOptions, 'privateKey' | 'admission' | 'privateAdmission'>> {
  const identity = { id: peerIdFromPrivateKey(privateKey).toString() as PeerId, privateKey }
  const home = { identity, ledger: async () => undefined, saveLedger: async () => {} }
  const privateAdmission: PrivateAdmission = {
    gatekeeper: await openGatekeeper(home, admission.id ?? ''),
    refusals: new Map(),
    redeem: async () => false,
    async checkClock() {},
    log() {}
  }
  return { privateKey, admission: { ...admission }, ...(isByInvite(admission) && { privateAdmission }) }
}

export async function openPeer(admission: Credentials, options: TestPeerOptions = {}): Promise<TestPeer> {
  const { bulk, listen = ['/ip4/127.0.0.1/tcp/0'], ...rest } = options
  const peer: Pick<TestPeer, 'messages' | 'log' | 'rejections' | 'found' | 'blocks'> = {
    messages: [],
    log: [],
    rejections: [],
    found: [],
    blocks: new Map()
  }
  const transport = await openTransport({
    ...(await membershipOf(admission, await generateKeyPair('Ed25519'))),
    listen,
    bulk: { ...memoryServer(peer.blocks), ...bulk },
    on: {
      message: (from, bytes) => peer.messages.push({ from, text: Buffer.from(bytes).toString() }),
      connected: (who) => peer.log.push(`connected ${who.slice(-4)}`),
      disconnected: (who) => peer.log.push(`disconnected ${who.slice(-4)}`),
      found: (who) => peer.found.push(who),
      rejected(who, error) {
        peer.log.push(`${error.code} ${who.slice(-4)}`)
        peer.rejections.push({ who, error })
      }
    },
    ...rest
  })
  return { ...peer, transport, id: transport.id, [Symbol.asyncDispose]: () => transport.close() }
}

/** Two connected nodes of one private network. */
export async function openPair(
  options: { server?: TestPeerOptions; client?: TestPeerOptions } = {}
): Promise<{ server: TestPeer; client: TestPeer; network: Network } & AsyncDisposable> {
  const network = newNetwork({ open: false })
  const server = await openPeer(network, options.server)
  const client = await openPeer(network, options.client)
  await client.transport.dial(server.transport.addresses())
  const close = async () => {
    await client.transport.close()
    await server.transport.close()
  }
  return { server, client, network, [Symbol.asyncDispose]: close }
}

export async function until(condition: () => boolean, what: string, limitMs = 60_000): Promise<void> {
  const endMs = Date.now() + limitMs
  while (!condition()) {
    if (Date.now() > endMs) throw new Error(`not within ${limitMs / 1000} s: ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}

export function keyOf(bytes: Uint8Array): BlockKey {
  return `1220${createHash('sha256').update(bytes).digest('hex')}` as BlockKey
}

export function entryOf(bytes: Uint8Array, proofs: Uint8Array[] = []): OutEntry {
  return { key: keyOf(bytes), bytes, proofs }
}

/** Entries of one size that share their bytes but not their keys: cheap to make and to hold. */
export function many(count: number, size: number): OutEntry[] {
  const bytes = new Uint8Array(size)
  return Array.from({ length: count }, (_, i) => ({
    key: `1220${i.toString(16).padStart(64, '0')}` as BlockKey,
    bytes,
    proofs: []
  }))
}

/** The code of the CairnError that `work` rejects with, or a description of any other outcome. */
export async function codeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work
    return 'resolved'
  } catch (cause) {
    return cause instanceof Error && 'code' in cause ? String(cause.code) : String(cause)
  }
}
