/**
 * Packing of small files into pages, for version 3. A page holds consecutive files of one directory and
 * nothing else, so whoever may read the directory may read the page, and the page is freed with it. Pages
 * depend only on the current files: a change rewrites its page, and nothing is ever repacked.
 * Each open directory holds the content of at most two pages in memory. While none of its files has been
 * read, packing waits: the previous tree may have the whole directory (`stored-nodes.ts`).
 */
import { CairnError, concat, equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, CODECS, cidOf, hashOf } from '../dag/cid.ts'
import { decodeLinks, type Link } from '../dag/dag-pb.ts'
import { cidOfLink } from '../dag/unixfs.ts'
import { createSlabs } from '../memory/slab.ts'
import type { DirectoryLayout } from '../tree/directory.ts'
import type { ByteSource, Root } from '../tree/file.ts'
import { inlinedNodeIn, isPacked } from './access.ts'
import { createGrouper, type Grouper } from './boundaries.ts'
import { accessTo, cidWith } from './decrypt-tree.ts'
import type { Sealer } from './encrypt-tree.ts'
import { keyFor } from './keys.ts'
import { type Page, packedAccess, pageIn } from './packed-access.ts'
import { pageIdOf, pageText } from './page.ts'
import { rangeShards } from './range-shards.ts'
import type { SealQueue } from './seal-queue.ts'
import type { StoredDirectories } from './stored-nodes.ts'

/** A file below this size is packed. Larger ones compress about as well alone. */
export const PACKED_BYTES_LIMIT = 64 * 1024
/** With its directories and digests, a rewritten page of this size stays below 150 kB. */
const PAGE_WEIGHT_MAX = 96 * 1024
/** The weight of a file besides its bytes. It limits the entries that a rewritten page changes. */
const FILE_WEIGHT = 256
/** With fewer packed files, a directory is sharded as before, so that an older backup keeps its shards. */
const RANGED_FILES_MIN = 8
/** The accesses of a page's files share buffers of at most this size. */
const SLAB_BYTES = 8 * 1024
const ACCESS_BYTES_MAX = 255
/** The files that wait in all open directories, at about 1 kB each. A larger directory is packed again. */
const WAITING_FILES_MAX = 8_192

export interface PackerOptions {
  /** Receives the packer's calls of the sealer. The caller adds its own, and runs them in order. */
  queue: SealQueue
  /** False for a leaf that is already stored in a block of its own. */
  packs(leaf: CID): Promise<boolean>
  /** The files of the previous tree. */
  stored?: StoredPages | undefined
}

export interface StoredPages {
  /** The same CID with its access, if the tree has that file. */
  find(file: CID): CID | undefined
  /** Reads a leaf from its page. */
  read(leaf: CID): Promise<Uint8Array>
  /** Only for a tree whose small files are all packed. */
  directories?: StoredDirectories | undefined
}

/** Pass it to `treeBlocks`. For each block, call `take` and `queuePage`, then seal it unless taken. */
export interface Packer extends DirectoryLayout {
  /** Holds the block back if it belongs to a small file, or to a directory that is already stored. */
  take(block: Block): Promise<boolean>
  /** Queues one of the pages that are complete. Undefined once there is none left. */
  queuePage(): Promise<void> | undefined
  /** Whether a small file has kept a block of its own. */
  hasUnpackedFiles(): boolean
}

interface SmallFile {
  readonly leaf: CID
  /** The node with its attributes. */
  node: Uint8Array | undefined
  /** Its bytes if it was read, and otherwise where to read them again. */
  readonly content: Uint8Array | ByteSource
}

interface Member extends SmallFile {
  readonly root: Root
  /** Its access in the previous tree, if it was packed there. */
  readonly stored: Uint8Array | undefined
}

/** The files of a page with their accesses. Empty until the page is written. */
type PageLinks = { cid: Uint8Array; access: Uint8Array }[]

interface UnreadFile {
  readonly name: string
  readonly root: Root
  readonly content: ByteSource
}

interface Directory {
  /** Its files so far. Undefined once they are being packed. */
  waiting: UnreadFile[] | undefined
  readonly grouper: Grouper<Member>
  readonly pages: PageLinks[]
  files: number
}

export function createPacker(
  secret: Uint8Array,
  sealer: Sealer,
  { queue, packs, stored }: PackerOptions
): Packer {
  const key = keyFor(secret, 'pages')
  const open: Directory[] = []
  /** The groups that need a new page. */
  const unwritten: { id: Uint8Array; members: Member[]; links: PageLinks }[] = []
  /** The directory whose nodes come next. */
  let closed: Directory | undefined
  /** The file whose blocks were taken last, until it is added. */
  let taken: SmallFile | undefined
  /** The stored directory whose nodes come next. They need no encryption. */
  let reused: CID | undefined
  let waitingFiles = 0
  let hasUnpackedFiles = false

  const addGroups = (directory: Directory, groups: readonly Member[][]): void => {
    for (const members of groups) {
      const id = pageIdOf(members.map(({ leaf }) => leaf))
      const pages = members.map(({ stored }) => stored && pageIn(stored))
      const same = pages.find((page) => page !== undefined && equalBytes(page.id, id))
      const links = same === undefined ? [] : linksInto(same, members)
      if (same === undefined) unwritten.push({ id, members, links })
      directory.pages.push(links)
    }
  }
  /** Returns whether the file is packed. */
  const pack = (
    directory: Directory,
    name: string,
    root: Root,
    source: SmallFile | UnreadFile | undefined
  ) => {
    const previous = stored?.find(root.cid)
    const found = previous && accessTo(previous)
    const access = found !== undefined && isPacked(found) ? found : undefined
    const file =
      source && ('leaf' in source ? source : access && storedFile(root.cid, access, source.content))
    if (file === undefined) {
      hasUnpackedFiles ||= root.size < PACKED_BYTES_LIMIT
      return false
    }
    const member = { leaf: file.leaf, node: file.node, content: file.content, root, stored: access }
    addGroups(directory, directory.grouper.add(member, name, root.size + FILE_WEIGHT))
    return true
  }
  const takeWaiting = (directory: Directory): UnreadFile[] => {
    const { waiting = [] } = directory
    directory.waiting = undefined
    waitingFiles -= waiting.length
    return waiting
  }
  const packWaiting = (directory: Directory): void => {
    for (const file of takeWaiting(directory)) pack(directory, file.name, file.root, file)
  }
  const bytesOf = async ({ leaf, content, stored: access }: Member): Promise<Uint8Array> => {
    if (ArrayBuffer.isView(content)) return content
    // Only a file of the previous tree comes without its bytes.
    return readAgain(leaf, content) ?? (stored as StoredPages).read(cidWith(leaf.bytes, access as Uint8Array))
  }
  const queueOne = async ({ id, members, links }: (typeof unwritten)[number]): Promise<void> => {
    const files = concat(await Promise.all(members.map(bytesOf)))
    const frame = queue.compress(files)
    queue.add(async function* () {
      const { block, access } = await sealer.sealPage(pageText(id, files, await frame()))
      links.push(...linksInto({ access, id }, members))
      yield block
    }, files.length)
  }
  const queueLinks = ({ pages }: Directory): void =>
    queue.add(() => {
      for (const { cid, access } of pages.flat()) sealer.addPacked(cid, access)
    })

  return {
    openDirectory() {
      const waiting = stored?.directories === undefined ? undefined : []
      open.push({ waiting, grouper: createGrouper(key, PAGE_WEIGHT_MAX), pages: [], files: 0 })
    },
    addFile(name, root, unread) {
      const directory = open.at(-1) as Directory
      const file = unread && { name, root, content: unread }
      let isSmall = root.size < PACKED_BYTES_LIMIT
      if (file !== undefined && directory.waiting !== undefined && waitingFiles < WAITING_FILES_MAX) {
        directory.waiting.push(file)
        waitingFiles++
      } else {
        if (directory.waiting !== undefined) packWaiting(directory)
        isSmall = pack(directory, name, root, taken ?? file)
        taken = undefined
      }
      if (isSmall) directory.files++
      return isSmall
    },
    closeDirectory() {
      closed = open.pop() as Directory
      return closed.files < RANGED_FILES_MIN ? undefined : rangeShards(key)
    },
    onDirectory(cid, links) {
      const node = closed?.waiting && stored?.directories?.find(cid)
      if (closed === undefined || node === undefined) return
      const files = takeWaiting(closed)
      const supplied: Uint8Array[] = []
      // The files are among the links, in the same order.
      for (const [i, link] of links.entries())
        if (link.name !== files[i - supplied.length]?.name) supplied.push(link.cid)
      queue.add(() => void sealer.reuseDirectory(cid, node, supplied))
      closed = undefined
      reused = cid
    },
    async take({ cid, bytes, start }) {
      if (reused !== undefined) {
        if (cid.equals(reused)) reused = undefined
        return true
      }
      if (cid.code !== CODECS.raw) {
        if (taken !== undefined) taken.node = bytes
        return taken !== undefined
      }
      // The first chunk of a longer file is larger.
      if (open.length === 0 || start !== 0 || bytes.length >= PACKED_BYTES_LIMIT) return false
      if (await packs(cid)) taken = { leaf: cid, node: undefined, content: new Uint8Array(bytes) }
      return taken !== undefined
    },
    queuePage() {
      // Files are read again only while no block is in the buffers that the walk reads into.
      if (closed === undefined && taken === undefined) return undefined
      if (closed !== undefined && unwritten.length === 0) {
        packWaiting(closed)
        addGroups(closed, closed.grouper.end())
      }
      const page = unwritten.shift()
      if (page !== undefined) return queueOne(page)
      if (closed !== undefined) queueLinks(closed)
      closed = undefined
      return undefined
    },
    hasUnpackedFiles: () => hasUnpackedFiles
  }
}

function linksInto(page: Page, members: readonly Member[]): PageLinks {
  const allocate = createSlabs(Math.min(SLAB_BYTES, members.length * ACCESS_BYTES_MAX))
  let start = 0
  return members.map(({ root, node }) => {
    const access = packedAccess(page, { start, length: root.size }, node, allocate)
    start += root.size
    return { cid: root.cid.bytes, access }
  })
}

function storedFile(cid: CID, access: Uint8Array, content: ByteSource): SmallFile {
  const node = inlinedNodeIn(access)
  return { leaf: node === undefined ? cid : cidOfLink(decodeLinks(node)[0] as Link), node, content }
}

/** Reads an unchanged neighbour from the local disk, so that its page needs no download. */
function readAgain(leaf: CID, content: ByteSource): Uint8Array | undefined {
  try {
    const bytes = 'readSmall' in content ? content.readSmall() : undefined
    return bytes && cidOf(bytes, { hash: hashOf(leaf) }).equals(leaf) ? new Uint8Array(bytes) : undefined
  } catch (error) {
    if (CairnError.is(error)) return undefined // it has just vanished, but its page still has it
    throw error
  }
}
