/** The tree of a claim group, which links to the trees of its pins. See docs/internals/on-disk-format.md. */
import {
  type Block,
  CLAIM_GROUP_ENTRIES,
  cidOf,
  cidOfLink,
  encodeDirectory,
  type Link,
  readNode
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { TreeSize } from './tree-diff.ts'

/**
 * A second link to the newest tree, one level above the others. A comparison of two indexes then pairs the
 * newest trees, which differ least, although the second index still contains the older of them.
 */
const NEWEST_NAME = 'newest'
/** An entry takes at most 350 bytes, and all must fit one block. */
export const ENTRIES_MAX = 5_000
const POSITION_DIGITS = 4
const ENTRY = /^\d+ (\S+) (\d+) (\d+) (\d+)$/

/** In the place of a pin's name: the state has lost its pin, and stays for as long as it is locked. */
export const LOCKED_ENTRY = 'locked'

/** One tree of a pin: its root or a digest record. */
export interface GroupEntry {
  /** The name of the pin's ref, or `LOCKED_ENTRY`. */
  readonly pin: string
  /** The pin's sequence before it joined. */
  readonly after: number
  readonly tree: CID
  readonly size: TreeSize
}

/** @param entries oldest first. Undefined if there are none. */
export function encodeIndex(entries: readonly GroupEntry[]): { root: CID; blocks: Block[] } | undefined {
  const newest = entries.at(-1)
  if (newest === undefined) return undefined
  const list = directoryOf(
    entries.map(({ pin, after, tree, size }, i) =>
      linkTo(tree, [`${i}`.padStart(POSITION_DIGITS, '0'), pin, after, size.blocks, size.bytes].join(' '))
    )
  )
  const root = directoryOf([linkTo(list.cid, CLAIM_GROUP_ENTRIES), linkTo(newest.tree, NEWEST_NAME)])
  return { root: root.cid, blocks: [list, root] }
}

/** @throws CairnError NEWER_VERSION; what `get` throws */
export async function readIndex(root: CID, get: (cid: CID) => Promise<Uint8Array>): Promise<GroupEntry[]> {
  const linksIn = async (cid: CID): Promise<readonly Link[]> => {
    const node = readNode(cid, await get(cid))
    return node.type === 'directory' ? node.links : unknownFormat(root)
  }
  const list = (await linksIn(root)).find(({ name }) => name === CLAIM_GROUP_ENTRIES) ?? unknownFormat(root)
  return (await linksIn(cidOfLink(list))).map((link) => {
    const [, pin = '', after, blocks, bytes] = ENTRY.exec(link.name) ?? unknownFormat(root)
    const size = { blocks: Number(blocks), bytes: Number(bytes) }
    return { pin, after: Number(after), tree: cidOfLink(link), size }
  })
}

const linkTo = ({ bytes }: CID, name: string): Link => ({ name, cid: bytes, size: 0 })

function directoryOf(links: readonly Link[]): Block {
  const bytes = encodeDirectory(links)
  return { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
}

function unknownFormat(root: CID): never {
  throw new CairnError('NEWER_VERSION', `the list of backup states ${root} has an unknown format`, {
    hint: 'upgrade this node'
  })
}
