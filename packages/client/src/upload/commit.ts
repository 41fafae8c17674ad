/** The end of an upload whose blocks are stored: a pin, a name or a bucket takes over its root. */
import { CairnError } from '@cairn/core'
import { toPin } from '../nodes/json.ts'
import type { Pin } from '../nodes/types.ts'
import type { UploadRoot } from '../nodes/upload-blocks.ts'
import type { TargetOptions } from './claim-target.ts'
import { withFailover } from './failover.ts'
import { reclaimOn } from './reclaim.ts'
import { type PointDependencies, pointRef, type RefSetResult, type RefToPoint } from './set-name.ts'
import { newUploadId, POST, type Upload } from './state.ts'
import { checkState, countSkipped } from './state-copies.ts'

/** The blocks of a smaller value are freed at once if its bucket refuses it. */
const RESUMABLE_BYTES_MIN = 64 * 1024 * 1024

/** What retains the root: `retainRoot`, or else `ref`, or else a pin with the title `name`. */
interface Retainer {
  retainRoot: ((root: UploadRoot) => Promise<void>) | undefined
  bucket: TargetOptions['bucket']
  ref: RefToPoint | undefined
  name: string | undefined
  replicas: number | undefined
}

export async function commitRoot(
  upload: Upload,
  deps: PointDependencies,
  root: UploadRoot,
  { retainRoot, bucket, ref, name, replicas }: Retainer
): Promise<{ pin?: Pin } | Pick<RefSetResult, 'ref' | 'replaced'>> {
  if (retainRoot !== undefined) {
    await withFailover(upload, (node) => reclaimOn(upload, node))
    await retainRoot(root).catch(async (error: unknown) => {
      if (bucket !== undefined && upload.tally.bytes < RESUMABLE_BYTES_MIN) await endClaims(upload)
      throw error
    })
    await endClaims(upload)
    return {}
  }
  if (ref === undefined) {
    const claimsAnew = root.loose === true || upload.kept !== undefined
    const pin = await finish(upload, root, { name, replicas, claimsAnew })
    countSkipped(upload, root)
    return { pin }
  }
  try {
    const { ref: pointed, replaced } = await point(upload, deps, ref, root)
    return { ref: pointed, replaced }
  } catch (error) {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || upload.isStrict) throw error
    const title = await ref.fallbackTitle?.({ root: root.cid, encrypted: root.encrypted !== undefined })
    if (title === undefined) throw error
    const pin = await finish(upload, root, { name: title, replicas, claimsAnew: true })
    countSkipped(upload, root)
    return { pin }
  }
}

/**
 * Pins the root. The pin takes over the upload's claims, unless those do not match its tree: some blocks are
 * in no tree or were skipped, or the upload was meant for a name. It then claims under a new upload id, and
 * this upload's claims are ended.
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
  const pin = await withFailover(upload, async (node) => {
    upload.nodesUsed.add(node)
    await reclaimOn(upload, node)
    const reply = await upload.nodes.json(node, { path, type: 'application/json', body, signal, ...POST })
    return toPin(reply)
  })
  if (claimsAnew) await endClaims(upload)
  return pin
}

/** Best effort: a node that misses this expires the claims later. */
async function endClaims({ id, auxiliary, nodes, nodesUsed, signal }: Upload): Promise<void> {
  const paths = [id, ...(auxiliary?.batches ? [auxiliary.id] : [])].map((one) => `/v1/uploads/${one}/end`)
  const reachable = [...nodesUsed].filter((node) => !nodes.isDown(node))
  await Promise.allSettled(
    reachable.flatMap((node) => paths.map((path) => nodes.json(node, { method: 'POST', path, signal })))
  )
}

/** Points the ref to the root. Any claims that the ref does not need are then ended. */
async function point(
  upload: Upload,
  deps: PointDependencies,
  ref: RefToPoint,
  root: UploadRoot
): Promise<RefSetResult> {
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
