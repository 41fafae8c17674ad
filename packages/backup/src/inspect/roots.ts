/** The user's names and pins, each labelled as other calls accept it. */
import type { Client, Pin, Ref } from '@cairn/client'
import { putFacts } from '@cairn/client/internal'
import {
  CairnError,
  facetsOf,
  hasBucketHistory,
  internalRefKind,
  KEYS_BUCKET,
  lastEdit,
  safe
} from '@cairn/core'
import type { Context } from '../api/context.ts'
import { leaseStatus, lostRootTest } from '../states/losses.ts'
import { withFileBytes } from '../states/states.ts'

/** A pin's row has its other fields too. */
export interface RootRow {
  kind: 'name' | 'pin'
  name: string | undefined
  owner?: string
  sequence?: number
  root: Pin['root']
  bytes: number | undefined
  replicas: number
  lifetimeMs: number
  createdMs: number | undefined
  /** Set if some of its blocks are known to be on no node. */
  lost?: true
  /** Set for an encrypted name or pin. */
  hiddenAs?: string | undefined
}

/** Buckets whose size is requested at once, and the wait for each, ms. A first count may take longer. */
const SIZES_AT_ONCE = 16
const SIZE_MS = 3_000

/** @param isSurveyed whether to survey the copies of any network. Otherwise only where data can expire. */
export async function listRoots(context: Context, { isSurveyed }: { isSurveyed: boolean }) {
  const { signal } = context
  const client = await context.client()
  const status = await (isSurveyed ? client.status() : leaseStatus(client))
  const isLost = status?.verdict === 'lost' ? await lostRootTest(client, signal, status) : undefined
  const { network } = await client.node()
  async function* rows(): AsyncGenerator<RootRow, void> {
    for await (const row of rowsOf(context, client, network))
      yield (await isLost?.(row.root)) ? { ...row, lost: true } : row
  }
  return {
    verdict: status?.verdict,
    hasSharedOwner: network.owner !== undefined,
    rows: rows(),
    /** It reads a block of each encrypted row, so give it only those that are shown. */
    withPlainSizes: (shown: readonly RootRow[]) => withPlainSizes(context, shown)
  }
}

async function* rowsOf(
  context: Context,
  client: Client,
  { open, owner: shared }: { open: boolean; owner?: string | undefined }
): AsyncGenerator<RootRow, void> {
  const { signal } = context
  const owners = await client.refs.owners(signal)
  const refs = (await namesOf(context, client, open)).filter(
    ({ root, name }) => root !== undefined && internalRefKind(name) !== 'trash'
  )
  const isResolved = resolvesByName(refs, owners, open)
  const sizes = await bucketSizes(
    client,
    refs.filter((ref) => (shared ? ref.owner === shared : owners.includes(ref.owner) && isResolved(ref))),
    signal
  )
  for (const ref of refs) {
    const { root, replicas, lifetimeMs, owner, sequence, hiddenAs } = ref
    if (root === undefined) continue
    const putInfo = putFacts(ref)
    const name = isResolved(ref) ? ref.name : `${owner}/${ref.name}`
    const details = {
      root,
      bytes: putInfo?.bytes ?? sizes.get(ref),
      replicas,
      lifetimeMs,
      createdMs: putInfo?.putMs ?? (lastEdit(ref).timeMs || undefined)
    }
    yield { owner, sequence, kind: 'name', name, ...details, hiddenAs }
  }
  for await (const pin of client.pins.list({ signal })) yield { ...pin, kind: 'pin', name: pin.name }
}

/** In an open network only this data directory knows which signing keys are the user's. */
async function namesOf(
  { signal, signingKeyIds }: Context,
  { refs }: Client,
  isOpen: boolean
): Promise<Ref[]> {
  let names = await refs.list({ trusted: true, signal })
  for (const owner of isOpen ? await signingKeyIds() : [])
    if (!names.some((ref) => ref.owner === owner)) names = names.concat(await refs.list({ owner, signal }))
  return names
}

/** Gives encrypted content the size of its files, as `backup ls` does. Those rows are moved to the end. */
async function withPlainSizes(context: Context, rows: readonly RootRow[]): Promise<RootRow[]> {
  const encrypted = rows.filter(({ hiddenAs }) => hiddenAs !== undefined)
  if (encrypted.length === 0) return [...rows]
  const sized = await withFileBytes(context, encrypted).catch((error: unknown) => {
    if (context.signal.aborted || !CairnError.is(error)) throw error
    context.reporter.warn(`encrypted content is listed with its stored size: ${safe(error.message)}`)
    return encrypted
  })
  return [...rows.filter(({ hiddenAs }) => hiddenAs === undefined), ...sized]
}

/** The size of the current objects of each name that was written by key, where a node can tell it soon. */
async function bucketSizes(
  client: Client,
  refs: readonly Ref[],
  signal: AbortSignal
): Promise<Map<Ref, number>> {
  const isBucket = (ref: Ref) => hasBucketHistory(facetsOf(ref.metadata))
  const waiting = refs.filter(
    (ref) => isBucket(ref) && putFacts(ref) === undefined && ref.name !== KEYS_BUCKET
  )
  const sizes = new Map<Ref, number>()
  const measure = async (): Promise<void> => {
    for (let ref = waiting.pop(); ref !== undefined; ref = waiting.pop()) {
      const timeout = AbortSignal.timeout(SIZE_MS)
      try {
        sizes.set(
          ref,
          (await client.bucket(ref.name).usage({ signal: AbortSignal.any([signal, timeout]) })).bytes
        )
      } catch (error) {
        // The list must work without a quorum, and without the bucket's key.
        if (signal.aborted || !(timeout.aborted || CairnError.is(error))) throw error
        if (timeout.aborted) return
      }
    }
  }
  await Promise.all(Array.from({ length: SIZES_AT_ONCE }, measure))
  return sizes
}

/** Returns a test for whether the bare name, without an owner, resolves to a given ref. */
function resolvesByName(
  refs: readonly Ref[],
  owners: readonly string[],
  isOpen: boolean
): (ref: Ref) => boolean {
  const byName = Map.groupBy(refs, ({ name }) => name)
  return ({ owner, name }) => {
    const all = (byName.get(name) ?? []).map((ref) => ref.owner)
    const first = owners.find((one) => all.some((other) => other === one))
    return first === undefined ? !isOpen && all.length === 1 : first === owner
  }
}
