/**
 * The upload pipeline: sends batches under one upload id, with failover, then pins or names the root. Stored
 * blocks are only claimed, so repeating a put sends only what is missing.
 */

import type { Replaced } from '../names/ref-types.ts'
import type { RefWithReceipts } from '../names/refs.ts'
import type { Kept } from '../names/retained-blocks.ts'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import type { Ack, HeldReceipt, Pin } from '../nodes/types.ts'
import type { UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import { claimTargetOf, type TargetOptions } from './claim-target.ts'
import { newTally, type Tally } from './outcome.ts'
import type { PointDependencies, RefToPoint } from './set-name.ts'
import { newUploadId, type Upload, type UploadWatcher } from './state.ts'

export interface UploadOptions {
  /** The pin's title. It is not a name that another put updates: for that, use `ref`. */
  name?: string
  /** A ref that retains the content instead of a pin. It is updated when the put completes. */
  ref?: RefToPoint
  /** Replication factor. Default: the network's. */
  replicas?: number
  /**
   * The receipts to wait for. Default `all`, or fewer if fewer nodes are online. With `strict`, fewer is an
   * error (TOO_FEW_REPLICAS) and nothing is pinned.
   */
  ack?: Ack | 'strict'
  signal?: AbortSignal | undefined
  /** Called with each signed receipt, which can later prove that a node held the blocks. */
  onReceipt?: (receipt: HeldReceipt) => void
}

export interface UploadDependencies extends PointDependencies {
  nodes: Nodes
  holdOutMs?: number | undefined
}

/** Retains the root by some means other than the upload's own pin or name. */
export type RetainRoot = (root: UploadRoot) => Promise<void>

export type ValueUploadOptions = UploadOptions &
  Pick<TargetOptions, 'bucket' | 'isEncrypted'> & {
    /** Set for a tree, of which the next put may skip parts. `kept` is what this one skips. */
    incremental?: { kept: Kept | undefined }
  }

export interface Uploaded extends Tally {
  root: UploadRoot
  pin: Pin | undefined
  ref: RefWithReceipts | undefined
  replaced?: Replaced | undefined
}

export async function upload(
  { nodes, holdOutMs, ...deps }: UploadDependencies,
  blocks: UploadBlocks,
  {
    watcher,
    retainRoot,
    bucket,
    isEncrypted,
    incremental,
    signal,
    name,
    ref,
    onReceipt,
    ...rest
  }: ValueUploadOptions & { watcher: UploadWatcher; retainRoot?: RetainRoot | undefined }
): Promise<Uploaded> {
  const failed = new AbortController()
  let target: ReturnType<Upload['target']> | undefined
  let lossToken: ReturnType<Upload['lossToken']> | undefined
  const upload: Upload = {
    nodes,
    fetchBlock: deps.fetchBlock,
    holdOutMs,
    isStrict: rest.ack === 'strict',
    id: newUploadId(),
    target() {
      target ??= claimTargetOf(deps, { ...rest, ref, bucket, isEncrypted, signal: upload.signal })
      return target
    },
    isDirect: false,
    kept: incremental?.kept,
    async lossToken() {
      if (ref === undefined || incremental === undefined) return undefined
      if (incremental.kept !== undefined) return incremental.kept.copies?.lossToken
      lossToken ??= import('./send.ts').then((module) => module.readLossToken(nodes, upload.signal))
      return await lossToken
    },
    query: queryOf(rest, onReceipt !== undefined),
    onReceipt,
    signal: AbortSignal.any([failed.signal, signal, nodes.closed].filter((one) => one !== undefined)),
    watcher,
    tally: newTally(),
    sent: [],
    nodesUsed: new Set(),
    node: nodes.ranked()[0] as NodeAt,
    failovers: 0,
    batches: 0,
    first: Promise.withResolvers(),
    isAllNew: false
  }
  if (ref?.backup === true) upload.auxiliary = auxiliaryOf(upload)
  try {
    upload.signal.throwIfAborted()
    // The source is read while the sender's code loads.
    const first = blocks.next()
    first.catch(() => {}) // `sendAll` awaits it
    // A page that only reads does not load it.
    const { commitRoot, sendAll } = await import('./send.ts')
    const root = await sendAll(upload, blocks, { first, failed })
    const committed = await commitRoot(upload, deps, root, {
      retainRoot,
      bucket,
      name,
      ref,
      replicas: rest.replicas
    })
    return { ...upload.tally, root, pin: undefined, ref: undefined, ...committed }
  } finally {
    // not awaited, because the source may be blocked forever
    blocks.return(undefined as never).catch(() => {})
  }
}

/** Shares the results of `upload`, but claims for the name alone. */
function auxiliaryOf(upload: Upload): Upload {
  const target = async () => {
    const found = await upload.target()
    return found && { ...found, backup: false }
  }
  return { ...upload, id: newUploadId(), first: Promise.withResolvers(), target }
}

function queryOf({ replicas, ack }: Pick<UploadOptions, 'replicas' | 'ack'>, receipts: boolean): string {
  const query = new URLSearchParams()
  if (receipts) query.set('receipts', '1')
  if (replicas !== undefined) query.set('replicas', String(replicas))
  if (ack !== undefined) query.set('ack', ack === 'strict' ? 'all' : ack)
  return query.size === 0 ? '' : `?${query}`
}
