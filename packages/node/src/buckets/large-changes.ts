/**
 * Changes whose files are too large to travel with their commit, alone or together. Those files are uploaded
 * to their holders first.
 */
import { cidOf, REQUEST_TRAITS } from '@cairn/blocks'
import { BATCH_BYTES_MAX } from '@cairn/core'
import { type ProtectionDeps, protectionOf } from '../blocks/protection.ts'
import { inlineLimit } from '../files/inline.ts'
import type { Shell } from '../shell/shell.ts'
import { checkChanges } from './codec.ts'
import type { Committer } from './committer.ts'

type LargeChangesDeps = ProtectionDeps & Pick<Shell, 'claimer' | 'network'>

type Change = Committer['change']

export function withLargeChanges(shell: LargeChangesDeps, change: Change): Change {
  if (!shell.claimer.shared) return change // each node leads its own buckets
  return async (name, changes) => {
    const limit = inlineLimit(shell)
    const areSmall = changes.every(({ bytes }) => (bytes?.length ?? 0) <= limit)
    if (areSmall && REQUEST_TRAITS.inlinedBytes(changes) <= BATCH_BYTES_MAX)
      return await change(name, changes)
    checkChanges(changes)
    const upload = protectionOf(shell).openUpload()
    const blocks = changes.flatMap(({ bytes }) =>
      bytes === undefined ? [] : { cid: cidOf(bytes), bytes, verified: true as const }
    )
    try {
      await upload.put(blocks, { ack: 'quorum', graceful: true })
      return await change(
        name,
        changes.map(({ bytes: _, ...rest }) => rest)
      )
    } finally {
      await upload.end(false)
    }
  }
}
