/**
 * A node's admission ledger (`core/src/admission`), stored in `admission.json`, and the secrets that follow
 * from it. The file exists only once the network secret has been replaced. `network.json` keeps the founding
 * secret, which from then on admits nobody, but still yields the key of the network's names.
 */
import { randomBytes } from 'node:crypto'
import {
  type Admission,
  admissionOf,
  CairnError,
  decode,
  EMPTY_LEDGER,
  encode,
  isAdmitted,
  type Ledger,
  type LedgerContext,
  ledgerCodec,
  mergeLedger,
  NETWORK_SECRET_BYTES,
  type PeerId
} from '@cairn/core'
import { serialQueue } from '../base/serial-queue.ts'
import type { Home } from './home.ts'
import { cryptoOf } from './identity.ts'

export interface NetworkSecret {
  /** base64url. */
  secret: string
  /** The rotation that introduced it. Undefined for the founding secret. */
  rotation: string | undefined
  /** Whether it admits nodes. */
  isCurrent: boolean
}

export interface Gatekeeper {
  admission(): Admission
  admits(peer: PeerId): boolean
  /** Whether the founding secret has been replaced. */
  isRotated(): boolean
  /** The founding secret and those of all rotations, the one in use first. */
  secrets(founding: string): NetworkSecret[]
  /**
   * Changes the ledger durably. If the disk fails, the change takes effect all the same, and the call throws.
   */
  update(change: (own: Admission, context: LedgerContext) => Admission): Promise<void>
  /** Merges a member's ledger. Resolves with false if the two nodes disagree on who was expelled. */
  merge(theirs: Ledger): Promise<boolean>
  /** The listener is called synchronously with each change. */
  onChange(listener: () => void): void
}

/** @throws CairnError BAD_CONFIG if the file is damaged */
export async function openGatekeeper(
  { identity, ledger, saveLedger }: Pick<Home, 'identity' | 'ledger' | 'saveLedger'>,
  network: string,
  rules?: Pick<Admission, 'readmits'>
): Promise<Gatekeeper> {
  const crypto = cryptoOf(identity)
  const serialize = serialQueue()
  const listeners: (() => void)[] = []
  const newSecret = (): string => randomBytes(NETWORK_SECRET_BYTES).toString('hex')
  let admission = admissionOf(decodeStored(await ledger(network)), crypto.sha256, rules)
  let savedDigest = admission.digest
  const update: Gatekeeper['update'] = (change) =>
    serialize(async () => {
      const next = change(admission, { self: identity.id, network, crypto, nowMs: Date.now(), newSecret })
      try {
        if (next.digest !== savedDigest) await saveLedger(network, encode(ledgerCodec, next.ledger))
        savedDigest = next.digest
      } finally {
        const isChanged = next.digest !== admission.digest
        admission = next
        if (isChanged) for (const listener of listeners) listener()
      }
    })
  return {
    admission: () => admission,
    admits: (peer) => isAdmitted(admission, peer),
    isRotated: () => admission.members !== undefined,
    secrets(founding) {
      const { current, ledger, members } = admission
      const replaced = ledger.rotations.filter((one) => !current.includes(one)).reverse()
      const rotated = [...current, ...replaced].map((one) => {
        return { secret: fromHex(one.body.secret), rotation: one.id, isCurrent: current.includes(one) }
      })
      return [...rotated, { secret: founding, rotation: undefined, isCurrent: members === undefined }]
    },
    update,
    async merge(theirs) {
      let agrees = false
      await update((own, context) => {
        const merged = mergeLedger(own, theirs, context)
        agrees = !merged.isDisputed
        return merged.admission
      })
      return agrees
    },
    onChange: (listener) => void listeners.push(listener)
  }
}

function decodeStored(bytes: Uint8Array | undefined): Ledger {
  try {
    return bytes === undefined ? EMPTY_LEDGER : decode(ledgerCodec, bytes)
  } catch (cause) {
    throw new CairnError('BAD_CONFIG', 'admission.json in the data directory is damaged', {
      cause,
      hint: 'copy the file from another node of the network'
    })
  }
}

/** Every secret that may have sealed a value, the one in use first. */
export function sealingSecrets(gatekeeper: Gatekeeper, founding: string): string[] {
  const { retired } = gatekeeper.admission().ledger
  return [...gatekeeper.secrets(founding).map(({ secret }) => secret), ...retired.map(fromHex)]
}

const fromHex = (secret: string): string => Buffer.from(secret, 'hex').toString('base64url')
