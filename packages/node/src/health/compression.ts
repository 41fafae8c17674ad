/**
 * Distribution of the compression setting in a private network. Nodes exchange it on every new connection and
 * pass on each change, so it also reaches those that were offline or join later. They need not agree at every
 * moment, because every node reads both forms of a block. In an open network nobody may decide
 * for others, and each node has its own setting.
 */
import { bool, CairnError, decode, encode, type PeerId, struct, varint } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import type { CompressionValue } from '../home/compression.ts'
import { callNodes, privatePeers, type QueryDeps, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type CompressionDeps = QueryDeps & Pick<Shell, 'compression' | 'during'>

const valueCodec = struct({ on: bool, changedMs: varint })
const EXCHANGE = { subject: 'compression', request: valueCodec, response: valueCodec }

export async function setCompression(shell: CompressionDeps, on: boolean): Promise<void> {
  shell.usable()
  const changedMs = Math.max(Date.now(), shell.compression.value().changedMs + 1)
  await adopt(shell, { on, changedMs })
  const { silent } = await callNodes(shell, EXCHANGE, privatePeers(shell), (peer) => exchange(shell, peer))
  for (const peer of silent)
    shell.log(
      'warn',
      `${shell.nameOf(peer)} did not answer, and gets the compression setting when it reconnects`
    )
}

/** Resolves once the nodes that connected during startup have answered or failed. */
export async function serveCompression(shell: CompressionDeps): Promise<void> {
  if (!shell.claimer.shared) return
  serveQuery(shell, EXCHANGE, async (theirs, from) => {
    await receive(shell, theirs, from)
    return shell.compression.value()
  })
  await Promise.all(shell.transport.connectedPeers().map((peer) => tryExchange(shell, peer)))
}

/** Call for each new connection. */
export function shareCompression(shell: CompressionDeps, peer: PeerId): void {
  if (shell.claimer.shared && shell.compression.value().changedMs > 0) void tryExchange(shell, peer)
}

function tryExchange(shell: CompressionDeps, peer: PeerId): Promise<void> {
  return exchange(shell, peer).catch((error: unknown) => {
    if (CairnError.is(error, 'UNREACHABLE')) return // repeated on the next connection
    shell.log('warn', `could not exchange the compression setting: ${asCairnError(error).message}`)
  })
}

/** A peer that is still starting does not answer, and sends its own value later. */
async function exchange(shell: CompressionDeps, peer: PeerId): Promise<void> {
  const own = encode(valueCodec, shell.compression.value())
  const theirs = await shell.transport.ask(peer, EXCHANGE.subject, own)
  if (theirs !== undefined) await receive(shell, decode(valueCodec, theirs), peer)
}

async function receive(shell: CompressionDeps, value: CompressionValue, from: PeerId): Promise<void> {
  if (!(await adopt(shell, value))) return
  for (const peer of shell.transport.connectedPeers()) if (peer !== from) void tryExchange(shell, peer)
}

function adopt(shell: CompressionDeps, value: CompressionValue): Promise<boolean> {
  shell.usable() // the data directory may be unlocked after that
  return shell.during(shell.compression.merge(value))
}
