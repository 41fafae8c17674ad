/**
 * The upload pipeline: sends batches under one upload id, with failover, then pins or names the root. Stored
 * blocks are only claimed, so repeating a put sends only what is missing.
 */

import { CairnError } from '@cairn/core'
import type { Replaced } from '../names/ref-types.ts'
import type { RefWithReceipts } from '../names/refs.ts'
import type { Kept } from '../names/retained-blocks.ts'
import { toPin } from '../nodes/json.ts'
import { withOwner } from '../nodes/missing-owners.ts'
import type { NodeAt, Nodes } from '../nodes/nodes.ts'
import type { Ack, HeldReceipt, Pin } from '../nodes/types.ts'
import type { UploadBlocks, UploadRoot } from '../nodes/upload-blocks.ts'
import { type Batch, carBody } from './batch.ts'
import { claimTargetOf, type TargetOptions } from './claim-target.ts'
import { withFailover } from './failover.ts'
import { newTally, type Tally } from './outcome.ts'
import type { PointDependencies, RefSetResult, RefToPoint } from './set-name.ts'
import { POST, type Upload, type UploadWatcher } from './state.ts'

/** A put below this size is inlined in the request that creates its name. */
const INLINE_BYTES_MAX = 64 * 1024
/** The blocks of a smaller value are freed at once if its bucket refuses it. */
const RESUMABLE_BYTES_MIN = 64 * 1024 * 1024
const UPLOAD_ID_BYTES = 16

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
    signal: signal === undefined ? failed.signal : AbortSignal.any([signal, failed.signal]),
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
    // The source is started first: the error of a Node stream that nobody reads would end the process.
    const first = blocks.next()
    first.catch(() => {}) // `sendAll` awaits it
    // A page that only reads does not load it.
    const { confirm, countSkipped, pointNew, reclaimOn, sendAll } = await import('./send.ts')
    let named: RefWithReceipts | undefined
    const isPlain =
      retainRoot === undefined && onReceipt === undefined && rest.replicas === ref?.replicas && !ref?.backup
    /** Tries to store the only batch in the request that creates its name. Returns true on success. */
    const tryInline = async (batch: Batch, root: UploadRoot): Promise<boolean> => {
      const car = carBody(batch)
      const { ack } = rest
      if (ref === undefined || !isPlain || ack === 'strict' || car.length > INLINE_BYTES_MAX) return false
      const created = await pointNew(deps, { ...ref, signal: upload.signal }, { root, car, ack })
      if (created === undefined) return false
      confirm(upload, batch, [created.stored])
      named = created.ref
      return true
    }
    const root = await sendAll(upload, blocks, { first, failed, createInline: tryInline })
    if (named !== undefined) return { ...upload.tally, root, pin: undefined, ref: named }
    if (retainRoot !== undefined) {
      await withFailover(upload, (node) => reclaimOn(upload, node))
      await retainRoot(root).catch(async (error: unknown) => {
        if (bucket !== undefined && upload.tally.bytes < RESUMABLE_BYTES_MIN) await endClaims(upload)
        throw error
      })
      await endClaims(upload)
      return { ...upload.tally, root, pin: undefined, ref: undefined }
    }
    const { replicas } = rest
    if (ref === undefined) {
      const pin = await finish(upload, root, { name, replicas, claimsAnew: root.loose === true })
      return { ...upload.tally, root, pin, ref: undefined }
    }
    try {
      const { ref: pointed, replaced } = await point(upload, deps, ref, root)
      return { ...upload.tally, root, pin: undefined, ref: pointed, replaced }
    } catch (error) {
      if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || upload.isStrict) throw error
      const title = await ref.fallbackTitle?.({ root: root.cid, encrypted: root.encrypted !== undefined })
      if (title === undefined) throw error
      const pin = await finish(upload, root, { name: title, replicas, claimsAnew: true })
      countSkipped(upload, root)
      return { ...upload.tally, root, pin, ref: undefined }
    }
  } finally {
    // not awaited, because the source may be blocked forever
    blocks.return(undefined as never).catch(() => {})
  }
}

/**
 * Pins the root. The pin takes over the upload's claims, unless those do not match its tree: some blocks are
 * in no tree, or the upload was meant for a name. It then claims under a new upload id, and this upload's
 * claims are ended.
 */
async function finish(
  upload: Upload,
  root: UploadRoot,
  {
    name,
    replicas,
    claimsAnew
  }: { name: string | undefined; replicas: number | undefined; claimsAnew: boolean }
): Promise<Pin> {
  const options = {
    root: root.cid.toString(),
    ...(name === undefined ? {} : { name: (await root.encrypted?.label(name)) ?? name }),
    ...(root.digests === undefined ? {} : { digests: root.digests.toString() }),
    bytes: root.size,
    blocks: upload.tally.blocks
  }
  const replicasQuery = replicas === undefined ? '' : `?replicas=${replicas}`
  const path = `/v1/uploads/${claimsAnew ? newUploadId() : upload.id}/finish${replicasQuery}`
  const body = JSON.stringify(options)
  const { signal } = upload
  const { reclaimOn } = await import('./send.ts')
  const pin = await withFailover(upload, async (node) => {
    upload.nodesUsed.add(node)
    await reclaimOn(upload, node)
    const reply = await upload.nodes.json(node, { path, type: 'application/json', body, signal, ...POST })
    return await withOwner(upload.nodes, toPin(reply), { node, signal })
  })
  if (claimsAnew) await endClaims(upload)
  return pin
}

/** Shares the results of `upload`, but claims for the name alone. */
function auxiliaryOf(upload: Upload): Upload {
  const target = async () => {
    const found = await upload.target()
    return found && { ...found, backup: false }
  }
  return { ...upload, id: newUploadId(), first: Promise.withResolvers(), target }
}

/** Best effort: a node that misses this expires the claims later. */
async function endClaims({ id, auxiliary, nodes, nodesUsed, signal }: Upload): Promise<void> {
  const paths = [id, ...(auxiliary?.batches ? [auxiliary.id] : [])].map((one) => `/v1/uploads/${one}/end`)
  await Promise.allSettled(
    [...nodesUsed].flatMap((node) => paths.map((path) => nodes.json(node, { method: 'POST', path, signal })))
  )
}

/** Points the ref to the root. Any claims that the ref does not need are then ended. */
async function point(
  upload: Upload,
  deps: PointDependencies,
  ref: RefToPoint,
  root: UploadRoot
): Promise<RefSetResult> {
  const { checkState, pointRef, reclaimOn } = await import('./send.ts')
  await withFailover(upload, (node) => reclaimOn(upload, node))
  const state = await checkState(upload, ref, root)
  const pointed = await pointRef(
    deps,
    { ...ref, signal: upload.signal },
    { root, state, sentBytes: upload.tally.sentBytes }
  )
  await endClaims(upload)
  return pointed
}

function newUploadId(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(UPLOAD_ID_BYTES))
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}

function queryOf({ replicas, ack }: Pick<UploadOptions, 'replicas' | 'ack'>, receipts: boolean): string {
  const query = new URLSearchParams()
  if (receipts) query.set('receipts', '1')
  if (replicas !== undefined) query.set('replicas', String(replicas))
  if (ack !== undefined) query.set('ack', ack === 'strict' ? 'all' : ack)
  return query.size === 0 ? '' : `?${query}`
}
