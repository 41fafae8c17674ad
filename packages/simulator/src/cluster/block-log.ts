/**
 * Simulated write-ahead log of the blocks of inline commits. A holder's logged block counts as stored. Any
 * other is stored after the handoff delay, also across a crash, unless it is released first.
 */
import { enqueue, INLINE_HANDOFF_MS, type InlineAction, type LoggedBlock } from '@cairn/core'
import { feed } from '../engine/simulation.ts'
import { store } from './disk.ts'
import { type Cluster, diskOf, later, reportChanges } from './state.ts'

/** @param syncMs as for `persist-ref`, so that a vote is never durable before its blocks */
export function performBlockLog(cluster: Cluster, node: number, action: InlineAction, syncMs: number): void {
  const disk = diskOf(cluster, node)
  const { hash } = action
  if (action.type === 'release-blocks') {
    disk.logged.delete(hash)
    return
  }
  const storeAll = (blocks: readonly LoggedBlock[]): void => {
    for (const { key, bytes, claim } of blocks) store(disk, key, bytes.length, [claim])
    if (blocks.length > 0) reportChanges(cluster, node)
  }
  later(cluster, node, syncMs, () => {
    const { blocks, token } = action
    storeAll(blocks.filter(({ isHolder }) => isHolder))
    disk.logged.set(
      hash,
      blocks.filter(({ isHolder }) => !isHolder)
    )
    enqueue(cluster.queue, cluster.nowMs + INLINE_HANDOFF_MS, () => {
      storeAll(disk.logged.get(hash) ?? [])
      disk.logged.delete(hash)
    })
    if (token !== undefined) feed(cluster, node, { type: 'ref-persisted', token, atMs: cluster.nowMs })
  })
}
