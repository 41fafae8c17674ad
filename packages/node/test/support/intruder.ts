/** An admitted peer that writes raw bytes as fast as it can, and never reads. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setImmediate, setTimeout as wait } from 'node:timers/promises'
import { type Member, type Rumour, signMetadata } from '@cairn/core'
import type { Connection } from '@libp2p/interface'
import * as assert from 'uvu/assert'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import { type Network, parseInvite } from '../../src/home/network.ts'
import { CONTROL_PROTOCOL } from '../../src/net/control.ts'
import type { TestPeer } from './peers.ts'
import { openRaw } from './raw.ts'

/** A million small frames fit into the send window, and the timer that ends a flood must run meanwhile. */
const FRAMES_PER_TURN = 256

export interface Intruder extends AsyncDisposable {
  /** A fresh connection, admitted for control frames. */
  enter(): Promise<Connection>
}

/** Joins the private network of a node by an invite. */
export async function intrude(
  node: { id: string; addresses: readonly string[] },
  invite: string
): Promise<Intruder> {
  const raw = await openRaw()
  await raw.ignore(CONTROL_PROTOCOL)
  const { network, secret } = parseInvite(invite)
  const target = { id: node.id, transport: { addresses: () => node.addresses } } as unknown as TestPeer
  const credentials = { id: network, secret, open: false, replicas: 3 } as Network
  return {
    enter: () => raw.enter(target, credentials, 'control'),
    [Symbol.asyncDispose]: () => raw[Symbol.asyncDispose]()
  }
}

/** Validly signed gossip about members that do not exist. */
export const phantoms = (count: number): Rumour[] =>
  Array.from({ length: count }, () => {
    const identity = identityFromSeed(randomBytes(32))
    const member: Member = {
      id: identity.id,
      incarnation: 0,
      state: 'alive',
      addresses: [],
      capacity: 2 ** 40,
      zone: undefined,
      name: undefined,
      full: false,
      http: undefined,
      version: '0.6.0+4'
    }
    return { type: 'metadata', member: signMetadata(member, cryptoOf(identity)) }
  })

/** Sends frames as fast as the node reads them, and reopens any stream or connection that the node closes. */
export async function flood(
  { enter }: Intruder,
  frames: readonly Uint8Array[],
  isOver: () => boolean
): Promise<void> {
  let sent = 0
  while (!isOver()) {
    const connection = await enter()
    const stream = await connection.newStream(CONTROL_PROTOCOL).catch(() => undefined)
    while (!isOver() && stream?.writeStatus === 'writable') {
      const frame = frames[sent++ % frames.length] as Uint8Array
      const length = new Uint8Array(4)
      new DataView(length.buffer).setUint32(0, frame.length)
      if (!stream.send(Buffer.concat([length, frame]))) {
        await Promise.race([once(stream as never, 'drain'), wait(500)])
      }
      if (sent % FRAMES_PER_TURN === 0) await setImmediate()
    }
    connection.abort(new Error('enough')) // closing would wait until the node has read it all
  }
  assert.ok(sent > 100, `only ${sent} frames were sent`)
}
