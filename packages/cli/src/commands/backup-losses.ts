/**
 * Check of the previous state before a backup shares its blocks. A full search costs as much as the tree, so
 * it runs only if the network reports lost data, or if a random sample of the blocks cannot be read. Hashes
 * place the blocks, so a lost disk or node takes the same share of any sample.
 */
import { randomInt } from 'node:crypto'
import { CODECS, linksOf } from '@cairn/blocks'
import type { Client, Ref } from '@cairn/client'
import { CairnError, DAMAGED_MARK, isUnreadable } from '@cairn/core'
import { hasLosses } from '../output/damage.ts'
import { safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

type Root = NonNullable<Ref['root']>

/** The sample: this many blocks from each of the top levels. A typical tree yields about a hundred. */
const BLOCKS_PER_LEVEL = 32
const LEVELS_MAX = 8
/** Larger leaves are not sampled, because they would have to be downloaded. */
const LEAF_BYTES_MAX = 16 * 1024

/**
 * Marks a name that has lost blocks, and its latest state, so that the run sends and claims everything again.
 * Returns false if blocks may be missing that the run cannot replace.
 */
export async function checkPreviousState(session: Session, ref: Ref | undefined): Promise<boolean> {
  const { out, signal } = session
  if (ref?.root === undefined || DAMAGED_MARK in ref.metadata) return true
  const { root, owner } = ref
  const client = await session.client()
  const [isReadable, isLost] = await Promise.all([
    isSampleReadable(client, root, signal),
    reportsLoss(client)
  ])
  if (isReadable && !isLost) return true
  try {
    out.live.show(() => 'searching the previous state for lost blocks')
    if (!hasLosses(await client.salvage(ref, { signal }))) return true
    for (const other of await client.refs.list({ owner, pins: true, signal }))
      if (other.name.startsWith(`${root}`)) await client.salvage(other, { signal })
  } catch (error) {
    if (!CairnError.is(error)) throw error
    out.warn(`the previous state may lack blocks, and this one shares them: ${safe(error.message)}`)
    return false
  }
  out.warn(
    `the previous state of ${safe(ref.name)} has lost blocks, so every file is stored again.\n` +
      '  Afterwards, run cairn recover --yes: it lists what is still lost, and lets backups skip files again.'
  )
  return true
}

async function reportsLoss(client: Client): Promise<boolean> {
  try {
    return (await client.status()).verdict === 'lost'
  } catch (error) {
    if (CairnError.is(error, 'FORBIDDEN')) return false // a token for one name
    throw error
  }
}

async function isSampleReadable(client: Client, root: Root, signal: AbortSignal): Promise<boolean> {
  const childrenOf = async (cid: Root) => linksOf(cid, await client.getBlock(cid, { signal }))
  try {
    for (let [level, depth] = [[root], 0]; level.length > 0 && depth < LEVELS_MAX; depth++) {
      const links = (await Promise.all(level.map(childrenOf)))
        .flat()
        .filter(({ cid, size = 0 }) => cid.code !== CODECS.raw || size <= LEAF_BYTES_MAX)
      level = []
      while (level.length < BLOCKS_PER_LEVEL && links.length > 0)
        level.push(...links.splice(randomInt(links.length), 1).map(({ cid }) => cid))
    }
    return true
  } catch (error) {
    if (isUnreadable(error)) return false
    throw error
  }
}
