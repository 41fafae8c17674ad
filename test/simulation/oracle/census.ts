/** A count of copies over the disks of all hosts, whether they are switched on or not. */
import { linksOf } from '@cairn/blocks'
import { CID } from 'multiformats/cid'
import type { Files, Host } from '../scenario/host.ts'
import { isInJournal, keyOfBytes, storedBlocks } from './stored-blocks.ts'

export interface Content {
  /** Each file must fit into one block. An S3 object is one file. */
  readonly files: Files
  /** The folder's CID, if a command has printed it. */
  root?: string | undefined
}

export type Census = ReturnType<typeof takeCensus>

export function takeCensus(hosts: readonly Host[]) {
  const stores = hosts.map(({ name, machine: { disk } }) => ({ name, disk, blocks: storedBlocks(disk) }))
  const holdersOf = (bytes: Buffer): string[] => {
    const key = keyOfBytes(bytes)
    return stores
      .filter(({ blocks, disk }) => blocks.has(key) || isInJournal(disk, bytes))
      .map(({ name }) => name)
  }
  const copiesBelow = (cid: CID): number => {
    const key = Buffer.from(cid.multihash.bytes).toString('hex')
    const bytes = stores.find(({ blocks }) => blocks.has(key))?.blocks.get(key)
    if (bytes === undefined) return 0
    return Math.min(holdersOf(bytes).length, ...linksOf(cid, bytes).map((link) => copiesBelow(link.cid)))
  }
  return {
    /** The hosts whose stores have this block. */
    storesWith: (key: string): string[] =>
      stores.filter(({ blocks }) => blocks.has(key)).map(({ name }) => name),
    blockCountOf: (host: Host): number => stores[hosts.indexOf(host)]?.blocks.size ?? 0,
    /** The copies of the content's rarest block. */
    copiesOf: ({ files, root }: Content): number =>
      root === undefined
        ? Math.min(...Object.values(files).map((bytes) => holdersOf(bytes).length))
        : copiesBelow(CID.parse(root))
  }
}
