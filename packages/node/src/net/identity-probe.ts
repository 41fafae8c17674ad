/**
 * Identity probe: half a Noise XX handshake, in which the peer proves its identity. The prober reveals
 * nothing about itself, and it costs both sides a fraction of a connection.
 */
import { createDecipheriv, createHash } from 'node:crypto'
import { connect, type Socket } from 'node:net'
import { CairnError, type PeerId } from '@cairn/core'
import { publicKeyFromProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import { agree, derive, KEY_BYTES, makeKey } from '../channels/key-agreement.ts'
import { verifier } from '../home/identity.ts'

/** The multistream-select exchange before Noise. Each line is prefixed with its length. */
const NEGOTIATION = Buffer.from('\x13/multistream/1.0.0\n\x07/noise\n')
const LENGTH_BYTES = 2
/** The identity, the signature and libp2p's extensions take about 300 bytes. */
const RESPONSE_BYTES_MAX = 4_096

/** The Noise protocol name. At 32 bytes, it is also the initial hash and chaining key. */
const PATTERN = Buffer.from('Noise_XX_25519_ChaChaPoly_SHA256')
const TAG_BYTES = 16
const SIGNATURE_PREFIX = Buffer.from('noise-libp2p-static-key:')

const { verify } = verifier()

/**
 * @throws CairnError TIMEOUT if the connection was accepted but not answered; BAD_MESSAGE; or the system
 * error if it was not accepted
 */
export async function probeIdentity(address: Multiaddr, limitMs: number): Promise<PeerId> {
  const [host, port] = address.getComponents()
  const own = makeKey()
  const socket = connect({ host: host?.value ?? '', port: Number(port?.value), noDelay: true })
  const timer = setTimeout(() => socket.destroy(new Error('no answer in time')), limitMs)
  let isAccepted = false
  socket.once('connect', () => {
    isAccepted = true
  })
  try {
    socket.write(Buffer.concat([NEGOTIATION, Uint8Array.of(0, KEY_BYTES), own.publicKey]))
    return identityIn(await readResponse(socket), own)
  } catch (cause) {
    if (CairnError.is(cause) || !isAccepted) throw cause
    throw new CairnError('TIMEOUT', `${address} accepts connections but does not identify itself`, { cause })
  } finally {
    clearTimeout(timer)
    socket.destroy()
  }
}

/** Reads the peer's first Noise message. */
function readResponse(socket: Socket): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0)
    socket.on('data', (piece: Buffer) => {
      received = Buffer.concat([received, piece])
      const start = NEGOTIATION.length + LENGTH_BYTES
      const prefix = received.subarray(0, NEGOTIATION.length)
      if (!prefix.equals(NEGOTIATION.subarray(0, prefix.length)))
        reject(malformed('the peer does not support Noise'))
      if (received.length < start) return
      const length = received.readUInt16BE(NEGOTIATION.length)
      if (length > RESPONSE_BYTES_MAX) reject(malformed(`${length} bytes`))
      else if (received.length >= start + length) resolve(received.subarray(start, start + length))
    })
    socket.on('error', reject)
    socket.once('close', () => reject(new Error('closed without an answer')))
  })
}

/** Processes `e, ee, s, es` and verifies the identity payload. @throws CairnError BAD_MESSAGE */
function identityIn(message: Buffer, { publicKey, privateKey }: ReturnType<typeof makeKey>): PeerId {
  const staticAt = KEY_BYTES
  const identityAt = staticAt + KEY_BYTES + TAG_BYTES
  if (message.length < identityAt + TAG_BYTES) throw malformed(`${message.length} bytes`)
  try {
    const theirs = message.subarray(0, staticAt)
    const encryptedKey = message.subarray(staticAt, identityAt)
    const openingHash = hashOf(hashOf(hashOf(PATTERN), publicKey))
    const exchangeHash = hashOf(openingHash, theirs)
    const [chain, first] = derive(PATTERN, agree(privateKey, theirs))
    const staticKey = decrypt(first, exchangeHash, encryptedKey)
    const [, second] = derive(chain, agree(privateKey, staticKey))
    const { key, signature } = identityFields(
      decrypt(second, hashOf(exchangeHash, encryptedKey), message.subarray(identityAt))
    )
    const peer = peerIdFromPublicKey(publicKeyFromProtobuf(key)).toString() as PeerId
    if (verify(peer, Buffer.concat([SIGNATURE_PREFIX, staticKey]), signature)) return peer
  } catch (cause) {
    throw malformed((cause as Error).message)
  }
  throw malformed('a wrong signature')
}

function hashOf(...parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return hash.digest()
}

/** Each key decrypts only one message, so the nonce is always 0. */
function decrypt(key: Uint8Array, hash: Uint8Array, ciphertext: Buffer): Buffer {
  const cipher = createDecipheriv('chacha20-poly1305', key, Buffer.alloc(12), { authTagLength: TAG_BYTES })
  const content = ciphertext.subarray(0, -TAG_BYTES)
  cipher.setAAD(hash, { plaintextLength: content.length })
  cipher.setAuthTag(ciphertext.subarray(-TAG_BYTES))
  return Buffer.concat([cipher.update(content), cipher.final()])
}

/** The first two fields of a protobuf message whose fields are all bytes shorter than 16 KiB. */
function identityFields(bytes: Buffer): { key: Uint8Array; signature: Uint8Array } {
  const fields = new Map<number, Uint8Array>()
  for (let at = 0; at < bytes.length;) {
    const field = bytes.readUInt8(at) >> 3
    const low = bytes.readUInt8(at + 1)
    const isLong = low > 127
    const length = isLong ? (low & 127) + 128 * bytes.readUInt8(at + 2) : low
    const start = at + (isLong ? 3 : 2)
    fields.set(field, bytes.subarray(start, start + length))
    at = start + length
  }
  return { key: fields.get(1) ?? new Uint8Array(), signature: fields.get(2) ?? new Uint8Array() }
}

function malformed(why: string): CairnError {
  return new CairnError('BAD_MESSAGE', `malformed handshake: ${why}`)
}
