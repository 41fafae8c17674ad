/** A count of copies over the disks of all hosts, whether they are switched on or not. */
import { isInlined, linksOf } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import type { Disk } from '../machine/disk.ts'
import type { Files, Host } from '../scenario/host.ts'
import { type Claim, isInJournal, keyOfBytes, liveClaims, storedBlocks } from './stored-blocks.ts'

export interface Content {
  /** An S3 object is one file. */
  readonly files: Files
  /** The files that a backup state may have or lack, such as those of an absent disk. */
  readonly optionalFiles?: Files
  /** The data blocks, unless each file is one block. */
  readonly blocks?: readonly Buffer[] | undefined
  /** The folder's CID, if a command has printed it. */
  root?: string | undefined
  /** Its blocks can then be found only through the root. */
  readonly isEncrypted?: boolean
  /** If two persons store it, this tells the claims of its owner from those of the other. */
  readonly isOwnClaim?: (claim: Claim) => boolean
}

export type Census = ReturnType<typeof takeCensus>

export function dataBlocksOf({ files, blocks }: Content): readonly Buffer[] {
  return blocks ?? Object.values(files)
}

export interface CensusOptions {
  /** Leaves out the copies that a power cut could take. */
  isSyncedOnly?: boolean
  /** `copiesOf` then leaves out the copies that no live claim of the content's owner protects. */
  isClaimedOnly?: boolean
  /** A host counts with the blocks of these disks too. */
  formerDisks?: ReadonlyMap<Host, readonly Disk[]>
}

export function takeCensus(hosts: readonly Host[], options: CensusOptions = {}) {
  const stores = hosts.map((host) => {
    const disks = [host.machine.disk, ...(options.formerDisks?.get(host) ?? [])]
    return {
      name: host.name,
      disks,
      blocks: new Map(disks.flatMap((disk) => [...storedBlocks(disk, options)])),
      claims: options.isClaimedOnly ? disks.map((disk) => liveClaims(disk, options)) : undefined
    }
  })
  const copiesOfBlock = (bytes: Buffer, { isOwnClaim = () => true }: Content): number => {
    const key = keyOfBytes(bytes)
    return stores.filter(({ blocks, claims, disks }) => {
      const isProtected = claims?.some((byKey) => byKey.get(key)?.some(isOwnClaim)) ?? true
      return (blocks.has(key) && isProtected) || disks.some((disk) => isInJournal(disk, bytes, options))
    }).length
  }
  const bytesOf = (key: string) => stores.find(({ blocks }) => blocks.has(key))?.blocks.get(key)
  /** The keys of a tree, as far as its blocks are on some disk. */
  const keysBelow = (cid: CID): string[] => {
    if (isInlined(cid)) return []
    const key = Buffer.from(cid.multihash.bytes).toString('hex')
    const bytes = bytesOf(key)
    return [key, ...(bytes === undefined ? [] : linksOf(cid, bytes)).flatMap((link) => keysBelow(link.cid))]
  }
  const copiesOfKey = (key: string, content: Content): number => {
    const bytes = bytesOf(key)
    return bytes === undefined ? 0 : copiesOfBlock(bytes, content)
  }
  return {
    /** The hosts whose stores have this block. */
    storesWith: (key: string): string[] =>
      stores.filter(({ blocks }) => blocks.has(key)).map(({ name }) => name),
    blockCountOf: (host: Host): number => stores[hosts.indexOf(host)]?.blocks.size ?? 0,
    /** The keys of a folder's blocks. */
    blocksOf: ({ root }: Content): string[] => (root === undefined ? [] : keysBelow(CID.parse(root))),
    /** Whether each block of a folder is on some disk. */
    isIntact: ({ root }: Content): boolean =>
      root !== undefined && keysBelow(CID.parse(root)).every((key) => bytesOf(key) !== undefined),
    /** The copies of the content's rarest block. Infinite if its blocks are unknown. */
    copiesOf(content: Content): number {
      const { root, isEncrypted } = content
      if (root !== undefined)
        return Math.min(...keysBelow(CID.parse(root)).map((key) => copiesOfKey(key, content)))
      if (isEncrypted) return Number.POSITIVE_INFINITY
      return Math.min(...dataBlocksOf(content).map((bytes) => copiesOfBlock(bytes, content)))
    }
  }
}
