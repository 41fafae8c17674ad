/**
 * Copies a mirror's last complete root into a new network: a new data directory with its own id, secret, key
 * and claims, and a name that points to the root. The old network is only read from, and its other nodes may
 * be offline.
 */
import { readdir, rm } from 'node:fs/promises'
import { ifExists } from '@cairn/blocks/node'
import { type Client, createClient, type Mirror, type RefWithReceipts } from '@cairn/client'
import { CairnError, encodeFields, type FieldName, onlyFields } from '@cairn/core'

/** The fields that describe a bucket, and not the earlier records of its name. */
const BUCKET_FIELDS: readonly FieldName[] = [
  'isPlain',
  'bucketSinceMs',
  'rules',
  'isCounted',
  'defaultEncryption',
  'hasLifecycle',
  'settingsMs'
]

export interface Split {
  network: string
  ref: RefWithReceipts
  blocks: number
  bytes: number
}

export interface SplitPlan {
  /** A client of the mirroring node. */
  from: Client
  mirror: Mirror
  /** The new data directory. It must be empty or not exist. */
  home: string
  name: string
  capacity?: number
  signal: AbortSignal
  onProgress(bytes: number): void
}

/** @throws CairnError NOT_FOUND, BAD_REQUEST, FULL; the new data directory is then removed */
export async function splitOff({ home, capacity, ...plan }: SplitPlan): Promise<Split> {
  await refuseUsed(home)
  const { whole, name } = plan.mirror
  if (whole === undefined) {
    throw new CairnError('NOT_FOUND', `the mirror of ${name} has no complete state yet`, {
      hint: 'check its progress with cairn mirror ls'
    })
  }
  const [{ createNode }, { serveNode }] = await Promise.all([import('@cairn/node'), import('@cairn/gateway')])
  try {
    const capacityOption = capacity === undefined ? {} : { capacity }
    const node = await createNode({ home, create: { open: false }, mdns: false, ...capacityOption })
    try {
      const served = await serveNode(node, { port: 0, onStop: () => {} })
      try {
        const to = createClient({ urls: [served.url], token: node.token })
        return { network: node.network.id, ...(await copy(to, plan, whole)) }
      } finally {
        await served.close()
      }
    } finally {
      await node.stop()
    }
  } catch (error) {
    await rm(home, { recursive: true, force: true }) // safe: it was empty before
    throw error
  }
}

async function refuseUsed(home: string): Promise<void> {
  const entries = await ifExists(readdir(home))
  if (entries === undefined || entries.length === 0) return
  throw new CairnError('BAD_REQUEST', `${home} is not empty`, {
    hint: 'a new network needs an empty data directory'
  })
}

async function copy(
  to: Client,
  { from, mirror, name, signal, onProgress }: Omit<SplitPlan, 'home'>,
  complete: NonNullable<Mirror['whole']>
): Promise<Omit<Split, 'network'>> {
  // The digest records are pinned until the name references them.
  const digests: string[] = []
  for (const record of complete.digests) {
    try {
      await to.car.import(await from.car.export(record, { signal }), { ack: 'one', encrypt: false, signal })
      digests.push(`${record}`)
    } catch (error) {
      if (!CairnError.is(error, 'NO_PROVIDER')) throw error // digests of an earlier root may be gone
    }
  }
  // The new node lacks the key of an encrypted bucket, and so cannot derive these from its settings.
  const { metadata: original } = await from.refs.get(mirror.name, { owner: mirror.owner, signal })
  const ofBucket = onlyFields(original, ...BUCKET_FIELDS)
  const metadata = {
    ...ofBucket,
    ...lineage(mirror, complete),
    ...(digests.length > 0 && encodeFields({ digests: digests.map(String) }))
  }
  const ref = { name, ifSequence: 0, metadata }
  const put = to.car.import(await from.car.export(complete.root, { signal }), {
    ack: 'one',
    encrypt: false,
    ref,
    signal
  })
  for await (const { bytes } of put.progress()) onProgress(bytes)
  const { ref: made } = await put
  if (made === undefined) throw new TypeError('a put with a ref returned no ref')
  for (const record of digests) await to.pins.rm(record)
  return { ref: made, blocks: complete.blocks, bytes: complete.bytes }
}

/** Lineage metadata, as a promotion within the network records it, but without the keys about voters. */
function lineage(
  { owner, name, lag }: Mirror,
  complete: NonNullable<Mirror['whole']>
): Record<string, string> {
  const { updates = 0, ms, heardMs } = lag
  return {
    'split.owner': owner,
    'split.name': name,
    'split.at': `${complete.epoch}.${complete.sequence}`,
    'split.behind': JSON.stringify({ updates, ms, heardMs })
  }
}
