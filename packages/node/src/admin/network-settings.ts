/**
 * Distribution of the network's settings in a private network. Nodes exchange them on every new connection
 * and pass on each change, so they also reach nodes that were offline or join later, without a quorum. In an
 * open network nobody may decide for others, and each node has its own settings.
 */

import type { MinCopies } from '@cairn/core'
import {
  bool,
  CairnError,
  type Codec,
  decode,
  encode,
  type PeerId,
  REPLICAS_MAX,
  struct,
  u8,
  varint
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { type Dated, MIN_COPIES, type NetworkSetting } from '../home/network-settings.ts'
import { callNodes, privatePeers, type QueryDeps, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type SettingsDeps = QueryDeps & Pick<Shell, 'compression' | 'minCopies' | 'during'>

/** On the wire, 0 stands for a majority. */
const copiesCodec: Codec<MinCopies> = {
  write: (out, copies) => u8.write(out, copies === 'majority' ? 0 : copies),
  read: (from) => Math.min(u8.read(from), REPLICAS_MAX) || 'majority'
}
const COMPRESSION_CODEC = struct({ on: bool, changedMs: varint })
const MIN_COPIES_CODEC = struct({ copies: copiesCodec, changedMs: varint })

const compressionOf = (shell: SettingsDeps) =>
  distribution<{ on: boolean }>(shell, 'compression', shell.compression, COMPRESSION_CODEC)
const minCopiesOf = (shell: SettingsDeps) =>
  distribution<{ copies: MinCopies }>(shell, 'min-copies', shell.minCopies, MIN_COPIES_CODEC)

export function setCompression(shell: SettingsDeps, on: boolean): Promise<void> {
  return compressionOf(shell).set({ on })
}

export async function setMinCopies(shell: SettingsDeps, copies: MinCopies): Promise<void> {
  if (!MIN_COPIES.safeParse(copies).success) {
    throw new CairnError('BAD_REQUEST', `min-copies is majority or 1 to ${REPLICAS_MAX}, not ${copies}`, {
      hint: 'cairn network set min-copies majority'
    })
  }
  await minCopiesOf(shell).set({ copies })
}

/** Resolves once the nodes that connected during startup have answered or failed. */
export async function serveSettings(shell: SettingsDeps): Promise<void> {
  if (shell.claimer.shared) await Promise.all([compressionOf(shell).serve(), minCopiesOf(shell).serve()])
}

/** Call for each new connection. */
export function shareSettings(shell: SettingsDeps, peer: PeerId): void {
  if (shell.claimer.shared) for (const { share } of [compressionOf(shell), minCopiesOf(shell)]) share(peer)
}

/** @param subject the setting's name, and the subject of its RPC */
function distribution<Value>(
  shell: SettingsDeps,
  subject: string,
  setting: NetworkSetting<Value>,
  codec: Codec<Dated<Value>>
) {
  const query = { subject, request: codec, response: codec }
  const adopt = (value: Dated<Value>): Promise<boolean> => {
    shell.usable() // the data directory may be unlocked after that
    return shell.during(setting.merge(value))
  }
  const receive = async (value: Dated<Value>, from: PeerId): Promise<void> => {
    if (!(await adopt(value))) return
    for (const peer of shell.transport.connectedPeers()) if (peer !== from) void tryExchange(peer)
  }
  /** A peer that is still starting does not answer, and sends its own value later. */
  const exchange = async (peer: PeerId): Promise<void> => {
    const theirs = await shell.transport.ask(peer, subject, encode(codec, setting.value()))
    if (theirs !== undefined) await receive(decode(codec, theirs), peer)
  }
  const tryExchange = (peer: PeerId): Promise<void> =>
    exchange(peer).catch((error: unknown) => {
      if (CairnError.is(error, 'UNREACHABLE')) return // repeated on the next connection
      shell.log('warn', `could not exchange the ${subject} setting: ${asCairnError(error).message}`)
    })
  return {
    async set(value: Value): Promise<void> {
      await adopt({ ...value, changedMs: Math.max(Date.now(), setting.value().changedMs + 1) })
      const { silent } = await callNodes(shell, query, privatePeers(shell), exchange)
      for (const peer of silent) {
        const name = shell.nameOf(peer)
        shell.log('warn', `${name} did not answer, and gets the ${subject} setting when it reconnects`)
      }
    },
    async serve(): Promise<void> {
      serveQuery(shell, query, async (theirs, from) => {
        await receive(theirs, from)
        return setting.value()
      })
      await Promise.all(shell.transport.connectedPeers().map(tryExchange))
    },
    share(peer: PeerId): void {
      if (setting.value().changedMs > 0) void tryExchange(peer)
    }
  }
}
