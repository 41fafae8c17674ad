/** What a client does, and what it is made with. */
import type { Entry, TreeEntry, WalkEntry } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { Found, WithDigests } from './download/digest-lookup.ts'
import type { GetOptions, Got } from './download/get.ts'
import type { RefKey } from './names/keys.ts'
import type { Mirrors } from './names/mirrors.ts'
import type { Pins } from './names/pins.ts'
import type { Replaced } from './names/ref-types.ts'
import type { Refs } from './names/refs.ts'
import type { Meant } from './names/resolve.ts'
import type { Kept } from './names/retained-blocks.ts'
import type { S3Keys } from './names/s3.ts'
import type { WhatIfOptions } from './names/what-if.ts'
import type { Origins, Tokens } from './nodes/access.ts'
import type { AdminCalls } from './nodes/admin-calls.ts'
import type { List } from './nodes/list.ts'
import type { EventOptions } from './nodes/ndjson-calls.ts'
import type { Fetch, OnWork } from './nodes/nodes.ts'
import type {
  ContentStat,
  DagStatus,
  GcResult,
  LeaveProgress,
  NetworkScrub,
  NodeEvent,
  NodeInfo,
  NodeStatus,
  PeerInfo,
  ProofProgress,
  ProofResult,
  Safety,
  ScrubProgress,
  ScrubResult,
  Signalled,
  UsageReport,
  WhatIf
} from './nodes/types.ts'
import type { Bucket } from './upload/bucket.ts'
import type { PutOptions } from './upload/importer.ts'
import type { Put } from './upload/put.ts'
import type { Shared, ShareOptions } from './upload/share.ts'
import type { DirEntry, Source } from './upload/source.ts'

export interface ClientOptions {
  /** The URL of one node's HTTP API. */
  url?: string
  /**
   * The URLs of several nodes. The first that can answer does. A node's own token goes before the common one.
   */
  urls?: readonly (string | { url: string; token?: string })[]
  /** The node's token, from a file in its home. Reading does not need one. */
  token?: string
  /** Used in place of the global `fetch`. It is called with the URL as text. */
  fetch?: Fetch
  /** A node that sends no byte of a block for this long is passed over, ms. */
  stallMs?: number
  /** Signs this client's refs, in place of the first node. The secret half of the key stays here. */
  key?: RefKey
  /**
   * Whether blocks are read straight from their holders, if these say where they are, can be reached and let
   * anybody read. Other blocks come from the nodes given. On by default, and only possible, on Node, where
   * this library has sockets of its own.
   */
  direct?: boolean
  /**
   * Secrets of owners, 32 random bytes each. The first encrypts, and each opens what was encrypted with it.
   * What a lost secret encrypted is lost.
   */
  secrets?: readonly Uint8Array[]
  /**
   * Whether puts encrypt unless they say otherwise. By default only in a network for strangers. A CAR is put
   * as it is.
   */
  encrypt?: boolean
  /**
   * A node's files by URL, such as `http://192.168.1.5:7490`. Blocks are read there first, without a token.
   * With it no other node is needed.
   */
  files?: string
  /**
   * For how long a put tries again while nodes that it needs can't be reached, ms. 30 s by default. It does
   * not try again where none of them ever answered.
   */
  holdOutMs?: number
  /**
   * Whether long answers may lie in shared memory, on Node: there other threads hash them, which takes half
   * of its work from the one that reads. `Blob`, `Response` and WebCrypto take no bytes that lie there. Off
   * by default.
   */
  sharedMemory?: boolean
  /**
   * Called with each answer on which a node works for long: the status of a large tree, its removal, `usage`.
   */
  onProgress?: OnWork
}

export interface Client extends AdminCalls {
  /**
   * Puts one file.
   *
   * @example
   * const { cid, size } = await client.put('hello', { name: 'greeting' })
   * size // 5
   * await (await client.get(cid)).text() // 'hello'
   */
  put(source: Source, options?: PutOptions): Put
  /**
   * Puts a directory: an array in any order, or a depth-first walk of any size.
   *
   * @example
   * const { cid } = await client.putDir([{ path: 'a/b.txt', content: 'b' }, { path: 'c.txt', content: 'c' }])
   * (await client.ls(cid)).map(({ name }) => name) // ['a', 'c.txt']
   * await (await client.get(`${cid}/a/b.txt`)).text() // 'b'
   */
  putDir(
    entries: AsyncIterable<DirEntry> | Iterable<DirEntry>,
    options?: PutOptions & { total?: number }
  ): Put
  /**
   * A file, or a range of it, by CID, `CID/path`, or a name in the place of the CID.
   *
   * @example
   * await client.put('0123456789', { ref: { name: 'digits' } })
   * const file = await client.get('digits', { range: { start: 2, end: 4 } })
   * file.length // 3
   * await file.text() // '234'
   * await file.range({ start: 8 }).text() // '89'
   *
   * @throws NO_PROVIDER, BLOCK_CORRUPT, BAD_DAG, NOT_FOUND
   */
  get(cid: CID | string, options?: GetOptions): Promise<Got>
  /** The CID of `CID/path`. A name can stand in place of the CID. @throws BAD_CID, NOT_FOUND */
  locate(where: CID | string, options?: Signalled): Promise<CID>
  /** The same as `CID/path`. Only the name is looked up. */
  place(where: CID | string, options?: Signalled): Promise<CID | string>
  /** What is meant by a name, by what lists call it, or by a CID. @throws BAD_CID, NOT_FOUND, BAD_REQUEST */
  meant(where: string, options?: Signalled): Promise<Meant>
  /** One verified block. With `decrypt`, what is in a block of an encrypted tree. @throws WRONG_SECRET */
  getBlock(cid: CID | string, options?: Signalled & { decrypt?: boolean }): Promise<Uint8Array>
  /**
   * Says that bytes which `getBlock` gave are not used any more, nor a part of them, so that their memory can
   * take other blocks. If this is never called, they become garbage.
   */
  done(bytes: Uint8Array): void
  /** The files, directories and symlinks below a CID, each with its path, and without the files' bytes. */
  walk(cid: CID | string, options?: Signalled): List<WalkEntry>
  /** The same with the files' bytes, as `putDir` takes it. */
  getTree(cid: CID | string, options?: Signalled & { reuse?: boolean }): AsyncGenerator<TreeEntry, void>
  /** The entries of one directory. */
  ls(cid: CID | string, options?: Signalled): List<Entry>
  /** What a CID or `CID/path` is, its digests, and how safe it is. */
  stat(cid: CID | string, options?: Signalled): Promise<ContentStat>
  /** The files below a CID, each with the digests that were kept of it: none of those put without. */
  digests(cid: CID | string, options?: Signalled): List<WithDigests>
  /** What has this digest (`sha256:HEX`, or md5, sha1, sha512) in all that is pinned. */
  find(digest: string, options?: Signalled): List<Found>
  status(): Promise<NodeStatus>
  status(cid: CID | string, options?: Signalled): Promise<DagStatus>
  /**
   * What would be lost, or have too few copies, without the members `node:NAME`, `node:ID`, `zone:ZONE`: of
   * all that is kept, and of each pin and ref.
   * @throws NOT_FOUND, BAD_REQUEST for members that are not known
   */
  whatIf(lose: readonly string[], options?: WhatIfOptions): Promise<WhatIf>
  /** Only the numbers of `whatIf`, for all that is kept. */
  safetyWithout(lose: readonly string[], options?: Signalled): Promise<Safety>
  /**
   * Resolves when every block of the DAG has as many copies.
   *
   * @example
   * const { cid } = await client.put('wanted')
   * (await client.waitFor(cid, { replicas: 1 })).verdict // 'healthy'
   */
  waitFor(cid: CID | string, options: { replicas: number } & Signalled): Promise<DagStatus>
  node(): Promise<NodeInfo>
  peers(): List<PeerInfo>
  events(options?: EventOptions): AsyncGenerator<NodeEvent, void>
  /**
   * Refs: names whose content can change. Wherever a CID is taken, `name`, `name@sequence` and `owner/name`
   * are, too.
   *
   * @example
   * const first = await client.put('first')
   * const second = await client.put('second')
   * await client.refs.set('story', first.cid)
   * await client.refs.set('story', second.cid, { ifMatch: first.cid })
   * await (await client.get('story')).text() // 'second'
   * await (await client.get('story@1')).text() // 'first'
   */
  readonly refs: Refs
  /**
   * A name as values under keys, for many writers.
   *
   * @example
   * const notes = client.bucket('notes')
   * await notes.put('2024/may.txt', 'a note')
   * await (await notes.get('2024/may.txt')).text() // 'a note'
   * (await notes.list({ prefix: '2024/' })).map(({ key }) => key) // ['2024/may.txt']
   * await notes.get('2025') // undefined
   */
  bucket(name: string): Bucket
  /** Read replicas of names, on the first node. */
  readonly mirrors: Mirrors
  /** The directories and files of what a ref keeps. Undefined if there is no such ref yet. */
  kept(name: string, options?: Signalled): Promise<Kept | undefined>
  readonly pins: Pins
  /** Keys for S3 clients. */
  readonly s3Keys: S3Keys
  /** Tokens of the first node with fewer rights than its own. */
  readonly tokens: Tokens
  /** Pages that may call the first node. */
  readonly origins: Origins
  /**
   * Call this before a name moves on to `now`. If most of what it points to would go, that gets a pin for 30
   * days. A put under a name does so by itself, and so does `refs.set`.
   */
  spare(name: string, now: CID, options?: Signalled): Promise<Replaced | undefined>
  /**
   * Makes a link by which others can read an encrypted file or folder: its CID, and a secret of its own.
   * @throws BAD_REQUEST for what is not encrypted
   */
  share(where: CID | string, options?: ShareOptions): Promise<Shared>
  readonly car: {
    export(cid: CID | string, options?: Signalled): Promise<ReadableStream<Uint8Array>>
    /** Puts the blocks of a CAR of one root, version 1 or 2. */
    import: (source: Source, options?: Omit<PutOptions, 'hash' | 'digests' | 'expect' | 'encrypt'>) => Put
  }
  /** The first node stops telling of a member that is gone for good, unless it comes back. */
  forget(id: string, options?: Signalled): Promise<void>
  /** An address that opens the page of the first node in a browser and signs it in, once, within an hour. */
  page(): Promise<string>
  /**
   * An address that opens a file, or a folder as a zip, in a browser, without a token, for a week. The first
   * node serves it. The entries of a folder lie below it.
   */
  link(cid: CID | string, options?: Signalled): Promise<{ url: string; untilMs: number }>
  /** One string by which another machine joins. */
  invite(): Promise<string>
  /** Has every holder of every block prove that it holds it, now. */
  prove(
    cid: CID | string,
    options?: Signalled & { onProgress?: (progress: ProofProgress) => void }
  ): Promise<ProofResult>
  /** The first node reads all of its disk again now. @throws BUSY while it does already */
  scrub(options?: Signalled & { onProgress?: (progress: ScrubProgress) => void }): Promise<ScrubResult>
  /** All members read their disks again. The first node asks them, and adds up. */
  scrubNetwork(
    options?: Signalled & { onProgress?: (progress: ScrubProgress) => void }
  ): Promise<NetworkScrub>
  /** What each name and pin keeps, for all owners, and how much of it no other keeps. */
  usage(options?: Signalled): Promise<UsageReport>
  /**
   * What the first node holds that nobody claims any more. With `now`, it is collected without a grace time.
   */
  gc(options?: Signalled & { now?: boolean }): Promise<GcResult>
  /**
   * The first node leaves the network for good. With `force` it hands nothing over.
   * @throws unless forced, TOO_FEW_REPLICAS or LAST_COPY when the others can't keep enough copies without it
   */
  leave(options?: Signalled & { onProgress?: (left: LeaveProgress) => void; force?: boolean }): Promise<void>
  /** The first node stops. */
  stop(): Promise<void>
}
