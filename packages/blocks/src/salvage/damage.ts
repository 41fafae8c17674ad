/** Report of what a name has lost, and the search for the files that contain lost blocks. */
import type { CID } from 'multiformats/cid'
import type { KeyRange } from '../bucket/range.ts'
import { CODECS, type GetBlock, isInlined } from '../dag/cid.ts'
import { linksOf } from '../dag/links.ts'
import { keptAs } from '../encryption/decrypt-tree.ts'
import { walk } from '../tree/walk.ts'

/** Lost objects that a report names. A report of this many has about 10 MB. */
const LISTED_MAX = 100_000

export interface LostObject {
  /** The key of an object, or the path of a file or directory. */
  readonly key: string
  /** Set for a noncurrent version. */
  readonly versionId?: string
}

export interface LostKeys extends KeyRange {
  /** `versions`: only noncurrent versions of these keys are lost. */
  readonly of: 'objects' | 'versions'
  /** Recent changes of these keys are lost. Those that remain may show an earlier state. */
  readonly outdated: boolean
  /**
   * Set if the keys were reverted to an earlier state, so that they can be listed. Only writes after this
   * time are missing, ms since 1970.
   */
  readonly revertedToMs?: number
}

export interface Losses {
  /** The first 100,000 lost objects. */
  objects: LostObject[]
  objectCount: number
  /** Ranges in which it is not known which keys existed. */
  ranges: LostKeys[]
  /** The bucket's settings were lost just now. Only versioning and object lock are sure to be on again. */
  settings: boolean
}

export interface Damage extends Losses {
  /** Lost blocks, including those of earlier states. Blocks that only a lost one links to are not counted. */
  blocks: number
  /** This call found and recorded a loss that was not known before. */
  isNew: boolean
  /** The newest earlier state that can be read, if the latest has lost data. `root` is a CID. */
  earlier?: { root: string; sequence: number }
}

export interface Remains {
  /** Decrypts the nodes of an encrypted bucket. */
  readonly getBlock: GetBlock
  /** @param cid as stored */
  isLost(cid: CID): boolean
}

export const noLosses = (): Losses => ({ objects: [], objectCount: 0, ranges: [], settings: false })

export function addLost(losses: Losses, object: LostObject): void {
  if (losses.objectCount++ < LISTED_MAX) losses.objects.push(object)
}

/** Whether a file has a lost block. Its leaves are not read. */
export async function isDamagedFile(surviving: Remains, cid: CID): Promise<boolean> {
  if (isInlined(cid)) return false
  if (surviving.isLost(keptAs(cid))) return true
  if (cid.code === CODECS.raw) return false
  for (const link of linksOf(cid, await surviving.getBlock(cid)))
    if (await isDamagedFile(surviving, link.cid)) return true
  return false
}

/** The lost files and directories of a plain tree. The path of its root is a dot. */
export async function lossesOfTree(root: CID, surviving: Remains): Promise<Losses> {
  const losses = noLosses()
  const add = (path: string) => addLost(losses, { key: path || '.' })
  if (surviving.isLost(root)) add('')
  else {
    const entries = walk(root, surviving.getBlock, { onLeftOut() {}, onUnreadable: ({ path }) => add(path) })
    for await (const { type, cid, path } of entries)
      if (type === 'file' && (await isDamagedFile(surviving, cid))) add(path.join('/'))
  }
  return losses
}
