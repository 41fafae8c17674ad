/**
 * Offline fill for the `large` benchmark. One stopped node's store receives tiny blocks through the real
 * store code, with claims as an upload signs them. With three nodes and three copies every store has the same
 * content, so the others are copies of it.
 */
import { generateKeyPairSync, hash, randomBytes, sign } from 'node:crypto'
import { cp, link, readdir, readFile, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import {
  type BlockKey,
  type Change,
  type Crypto,
  type HeldClaim,
  type PeerId,
  SLOTS,
  signChange,
  slotOf,
  UPLOAD_LIVE
} from '@cairn/core'
import { type Entry, openStore } from '@cairn/store'
import { base58btc } from 'multiformats/bases/base58'

export const BLOCK_BYTES = 16
/** Blocks per upload, and per signed batch as in the client. */
export const UPLOAD_BLOCKS = 100_000
const BATCH_BLOCKS = 1_024
/** Batches that the store writes at a time. */
const BATCHES_IN_FLIGHT = 3

/** Adds blocks until the store has `blocks`, and summarizes its slots as a running node would have. */
export async function fillStore(path: string, blocks: number, onProgress: (held: number) => void) {
  const record = async (name: string) => JSON.parse(await readFile(join(path, name), 'utf8'))
  const [network, { capacity }] = [await record('network.json'), await record('node.json')]
  const { owner, crypto } = newSigner()
  const store = await openStore({ directory: join(path, 'store'), capacity })
  const common = { network: network.id, owner, kind: 'upload', replicas: network.replicas } as const
  const writes: Promise<void>[] = []
  try {
    for (let held = store.usage().blocks; held < blocks; held += UPLOAD_BLOCKS) {
      const id = hash('sha256', `${held}`)
      const change = { ...common, id, sequence: UPLOAD_LIVE, live: true, lifetimeMs: 0 }
      const entries = signedUpload(change, Math.min(UPLOAD_BLOCKS, blocks - held), crypto)
      for (let at = 0; at < entries.length; at += BATCH_BLOCKS) {
        const write = store.put(entries.slice(at, at + BATCH_BLOCKS))
        write.catch(() => undefined) // awaited below
        if (writes.push(write) > BATCHES_IN_FLIGHT) await writes.shift()
        onProgress(held + at)
      }
    }
    await Promise.all(writes)
    while ((await store.changes(BATCH_BLOCKS)).length > 0) onProgress(blocks)
  } finally {
    await store.close()
  }
}

/** New blocks, signed in batches. They are returned in slot order, as repair stores them, which is faster. */
function signedUpload(change: Change, count: number, crypto: Pick<Crypto, 'sha256' | 'sign'>): Entry[] {
  const bySlot = Array.from({ length: SLOTS }, (): Entry[] => [])
  for (let left = count; left > 0; left -= BATCH_BLOCKS) {
    const batch = randomBlocks(Math.min(BATCH_BLOCKS, left))
    const claims = signChange(change, [...batch.keys()], crypto)
    for (const [key, bytes] of batch) {
      bySlot[slotOf(key)]?.push({ key, bytes, claims: [claims.get(key) as HeldClaim], verified: true })
    }
  }
  return bySlot.flat()
}

/** A new owner of claims. Its peer id is the identity multihash of its Ed25519 key, as in libp2p. */
function newSigner() {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const raw = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32)
  const owner = base58btc.baseEncode(Buffer.concat([Buffer.from('002408011220', 'hex'), raw])) as PeerId
  const sha256 = (bytes: Uint8Array): Uint8Array => Buffer.from(hash('sha256', bytes, 'binary'), 'binary')
  return { owner, crypto: { sha256, sign: (bytes: Uint8Array) => sign(null, bytes, privateKey) } }
}

function randomBlocks(count: number): Map<BlockKey, Uint8Array> {
  const all = randomBytes(count * BLOCK_BYTES)
  const blocks = new Map<BlockKey, Uint8Array>()
  for (let at = 0; at < all.length; at += BLOCK_BYTES) {
    const bytes = all.subarray(at, at + BLOCK_BYTES)
    blocks.set(`1220${hash('sha256', bytes)}` as BlockKey, bytes)
  }
  return blocks
}

/** Replaces a stopped node's store with a copy. Sealed segments never change, so they are hard links. */
export async function copyStore(fromHome: string, toHome: string): Promise<void> {
  const [from, to] = [join(fromHome, 'store'), join(toHome, 'store')]
  const segments = (await readdir(from)).filter((name) => name.endsWith('.car')).sort()
  const ciphertext = new Set(segments.slice(0, -1))
  await rm(to, { recursive: true })
  await cp(from, to, { recursive: true, filter: (path) => !ciphertext.has(basename(path)) })
  for (const name of ciphertext) await link(join(from, name), join(to, name))
}
