/** Simulated store operations for the trim protocol: listing, verifying and deleting surplus replicas. */
import { type CoreAction, isMirrored, isUnchanged, sharedClaims } from '@cairn/core'
import { feed, nodeOf } from '../engine/simulation.ts'
import { knownOf } from './collect.ts'
import { erase, listCopies, SYNC_MS } from './disk.ts'
import { type Cluster, diskOf, type LetGo, later, quarantine, reportChanges } from './state.ts'

type Action = CoreAction & { type: 'list-copies' | 'verify-copies' | 'trim' }

/** The run id of a node's nth start. */
export function runIdOf(boot: number): string {
  return boot.toString(16).padStart(16, '0')
}

export function performTrim(cluster: Cluster, node: number, action: Action): void {
  const disk = diskOf(cluster, node)
  switch (action.type) {
    case 'list-copies':
      later(cluster, node, SYNC_MS, () => {
        const copies = listCopies(disk, action.partitions, action.limit)
        feed(cluster, node, { type: 'copies', token: action.token, copies })
      })
      return
    case 'verify-copies':
      later(cluster, node, SYNC_MS, () => verify(cluster, node, action))
      return
    case 'trim':
      later(cluster, node, SYNC_MS, () => {
        for (const copy of action.copies) trimCopy(cluster, node, copy)
        reportChanges(cluster, node)
        feed(cluster, node, { type: 'gone', keys: action.copies.map(({ key }) => key) })
      })
  }
}

/** Records trim messages for the invariant checks. */
export function recordTrimMessages(
  { trimMessages, nowMs }: Cluster,
  node: number,
  action: CoreAction & { type: 'send' }
): void {
  const { to, message } = action
  if (message.type === 'release')
    for (const { key } of message.copies) trimMessages.set(`${node} ${key}`, nowMs)
  if (message.type === 'promise')
    for (const key of message.keys) trimMessages.set(`${node} ${nodeOf(to)} ${key}`, nowMs)
}

/**
 * Whether a promiser has since trimmed its own replica on others' promises. That is allowed: the last to ask
 * finds N members that are not trimming.
 */
export function wentSince(all: readonly LetGo[], { key, promised, promisedMs }: LetGo, i: number): boolean {
  const promisedAtMs = promisedMs[i] ?? Number.POSITIVE_INFINITY
  return all.some((one) => one.node === promised[i] && one.key === key && one.sinceMs >= promisedAtMs)
}

function verify(cluster: Cluster, node: number, { token, keys }: Action & { type: 'verify-copies' }): void {
  const disk = diskOf(cluster, node)
  for (const key of keys) if (disk.blocks.get(key)?.corrupt === true) quarantine(cluster, node, key)
  feed(cluster, node, { type: 'verified', token, known: knownOf(disk, keys) })
}

function trimCopy(cluster: Cluster, node: number, { key, claims, replicas, promised }: TrimmedCopy): void {
  const disk = diskOf(cluster, node)
  const block = disk.blocks.get(key)
  if (block === undefined || isMirrored(block.claims)) return
  if (!isUnchanged(sharedClaims(block.claims), claims)) return
  erase(disk, key)
  const { trimMessages, nowMs } = cluster
  const others = promised.map(nodeOf)
  const promisedMs = others.map((other) => trimMessages.get(`${other} ${node} ${key}`) ?? nowMs)
  const sinceMs = trimMessages.get(`${node} ${key}`) ?? nowMs
  cluster.letGo.push({ node, key, atMs: nowMs, replicas, promised: others, sinceMs, promisedMs })
}

type TrimmedCopy = (CoreAction & { type: 'trim' })['copies'][number]
