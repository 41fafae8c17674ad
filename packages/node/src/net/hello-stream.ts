/** Framing of all handshakes. Each message starts with the version, so any version can report a mismatch. */
import { CairnError, type Codec, decode, encode, type PeerId, u16 } from '@cairn/core'
import type { Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'

interface Typed {
  type: string
}

export interface HelloFormat<H extends Typed> {
  codec: Codec<{ version: number; hello: H }>
  version: number
  /** Size limit of a message, bytes. */
  bytesMax: number
  /** The reply to an opening of another version. */
  versionRefusal?: H
  /** The error for a refusal by the peer. */
  errorOf(refusal: Extract<H, { type: 'refusal' }>): CairnError
}

export interface HelloStream<H extends Typed> {
  send(hello: H, version?: number): Promise<void>
  /** @throws CairnError if the peer refuses, or sends another message */
  receive<T extends H['type']>(type: T): Promise<Extract<H, { type: T }>>
  /** Changes the size limit. The peer must be waiting for a message. */
  limitTo(bytesMax: number): void
}

export function helloStreamOf<H extends Typed>(
  stream: Stream,
  { peer, signal }: { peer: PeerId; signal: AbortSignal },
  { codec, version, bytesMax, versionRefusal, errorOf }: HelloFormat<H>
): HelloStream<H> {
  const limits = (bytes: number) => ({ maxDataLength: bytes, maxBufferSize: 2 * bytes })
  let frames = lpStream(stream, limits(bytesMax))
  const send = (hello: H, announced = version): Promise<void> => {
    const bytes = encode(codec, { version: announced, hello })
    return transfer(peer, signal, () => frames.write(bytes, { signal }))
  }
  return {
    send,
    async receive(type) {
      const bytes = (await transfer(peer, signal, () => frames.read({ signal }))).subarray()
      const theirs = decode(u16, bytes.subarray(0, 2))
      if (theirs !== version) {
        if (type === 'opening' && versionRefusal !== undefined) await send(versionRefusal)
        throw wrongVersion(peer, theirs, version)
      }
      const { hello } = decode(codec, bytes)
      if (hello.type === 'refusal') throw errorOf(hello as Extract<H, { type: 'refusal' }>)
      if (hello.type === type) return hello as Extract<H, { type: typeof type }>
      throw new CairnError('BAD_MESSAGE', `${peer} sent "${hello.type}" where "${type}" was expected`)
    },
    limitTo(bytes) {
      frames = lpStream(frames.unwrap(), limits(bytes))
    }
  }
}

/** Maps libp2p's many kinds of rejection to TIMEOUT or UNREACHABLE. */
async function transfer<T>(peer: PeerId, signal: AbortSignal, act: () => Promise<T>): Promise<T> {
  try {
    return await act()
  } catch (cause) {
    if (signal.aborted) throw new CairnError('TIMEOUT', `${peer} did not answer in time`, { cause })
    throw new CairnError('UNREACHABLE', `${peer} closed the connection at once`, { cause })
  }
}

function wrongVersion(peer: PeerId, theirs: number, ours: number): CairnError {
  const hint = `update cairn ${theirs > ours ? 'on this machine' : 'on the other machine'}`
  const text = `${peer} speaks version ${theirs} of the protocol, this node version ${ours}`
  return new CairnError('WRONG_VERSION', text, { hint })
}
