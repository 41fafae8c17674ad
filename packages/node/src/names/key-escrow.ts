/**
 * Escrow of node keys in a public network, so that the recovery phrase restores them. Each node stores its
 * key in the metadata of a ref, encrypted. The ref's owner and the encryption key both derive from the user's
 * encryption key, so nobody else can add, change or read an entry. Records have no lease, so an entry
 * outlives its node.
 */
import { hkdfSync } from 'node:crypto'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import {
  bestRef,
  CairnError,
  decodePin,
  encodeFields,
  friendsView,
  LISTING_KEYS,
  needsFriendsConfiguration,
  type RefRecord,
  refId,
  toUtf8
} from '@cairn/core'
import { privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { RefRecordView } from '../api/refs.ts'
import { makeDirectory, readdirIfExists, writeAtomically } from '../base/files.ts'
import { cryptoOf, type Identity, identityFromSeed, readIdentity } from '../home/identity.ts'
import { sealerOf } from '../home/seal.ts'
import type { Shell } from '../shell/shell.ts'

type EscrowDeps = Pick<Shell, 'home' | 'network' | 'core' | 'crypto' | 'refs' | 'log'>

const SEED_BYTES = 32
/** HKDF info strings, for domain separation from other uses of the encryption key. */
const OWNER_USE = 'cairn escrow owner 1'
const SEALING_USE = 'cairn escrow sealing 1'
/** The folder in the data directory that has the siblings' keys, as `ID.key`. */
const FOLDER = 'siblings'

/**
 * An entry is flagged as a pin but not named by a CID, so clients of every version list it neither as a name
 * nor as a pin.
 */
export function isEscrow(ref: RefRecordView | RefRecord): boolean {
  const pin = decodePin(ref)
  return pin?.isWellFormed === true && pin.escrowedKey !== undefined
}

export interface Escrow {
  /** The keys of all nodes that have made a deposit, as far as the online nodes know. */
  keys(): Promise<Identity[]>
  /** Among friends: whether this node's deposit must be repeated, so that the server votes on it. */
  needsOtherVoters(): Promise<boolean>
  /** Stores this node's key. @throws TOO_FEW_REPLICAS */
  deposit(): Promise<void>
}

export function escrowOf({ home, network, core, crypto, refs, log }: EscrowDeps, secret: Uint8Array): Escrow {
  const derive = (use: string) =>
    Buffer.from(hkdfSync('sha256', secret, Buffer.from(network.id, 'hex'), use, SEED_BYTES))
  const owner = identityFromSeed(derive(OWNER_USE))
  const sealer = sealerOf({ id: network.id, secret: derive(SEALING_USE).toString('base64url') }, owner)
  const open = ({ name, metadata }: RefRecordView): Identity[] => {
    const encrypted = Buffer.from(decodePin({ name, metadata })?.escrowedKey ?? '', 'base64url')
    try {
      return [identityFromSeed(sealer.unseal(encrypted))]
    } catch (error) {
      if (!CairnError.is(error, 'WRONG_SECRET')) throw error
      log('warn', `cannot read the stored key of node ${name}: a newer version may have written it`)
      return []
    }
  }
  return {
    keys: async () => (await refs.list(owner.id, { keys: [LISTING_KEYS.pins] })).flatMap(open),
    async needsOtherVoters() {
      const friends = friendsView(core.refs, core.holders)
      if (friends === undefined) return false
      const ref = { owner: owner.id, name: home.identity.id }
      await refs.get(ref) // this node may not store it
      const record = bestRef(core.refs, refId(ref, crypto.sha256))
      return record !== undefined && needsFriendsConfiguration(friends, record)
    },
    async deposit() {
      const { id, privateKey } = home.identity
      const ciphertext = Buffer.from(sealer.seal(privateKey.raw.subarray(0, SEED_BYTES))).toString(
        'base64url'
      )
      const metadata = encodeFields({ pin: true, escrowedKey: ciphertext })
      // Only refs with a root are listed. Nobody reads this block, so it may expire.
      const bytes = toUtf8(id)
      const root = cidOf(bytes)
      const added = { root, blocks: [{ cid: root, bytes }], ack: 'one' as const }
      // All records of an entry have the same key, so a second first record does no harm.
      const request = { root, metadata, anew: true, settle: true }
      const by = { id: owner.id, crypto: cryptoOf(owner) }
      try {
        await refs.set(id, request, by, { added })
      } catch (error) {
        if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
        await refs.set(id, { ...request, recover: true }, by, { added })
      }
    }
  }
}

/** The keys that `saveSibling` has stored. @throws CairnError BAD_CONFIG */
export async function readSiblings(home: string): Promise<Identity[]> {
  const names = await readdirIfExists(join(home, FOLDER))
  const files = names.filter((name) => name.endsWith('.key'))
  const keys = await Promise.all(files.map((name) => readIdentity(join(home, FOLDER, name))))
  return keys.filter((key) => key !== undefined)
}

export async function saveSibling(home: string, { id, privateKey }: Identity): Promise<void> {
  await makeDirectory(join(home, FOLDER))
  await writeAtomically(join(home, FOLDER, `${id}.key`), privateKeyToProtobuf(privateKey))
}
