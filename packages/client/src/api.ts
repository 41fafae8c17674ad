/** The client's public interface and its options. */

import type { Damage, Entry, ImportProgress, TreeEntry, WalkEntry } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { Found, WithDigests } from './download/digest-lookup.ts'
import type { GetOptions, Got } from './download/get.ts'
import type { RefHistory } from './history/types.ts'
import type { RefKey } from './names/keys.ts'
import type { StateLocks } from './names/locks.ts'
import type { Mirrors } from './names/mirrors.ts'
import type { Pins } from './names/pins.ts'
import type { Ref } from './names/ref-types.ts'
import type { Refs } from './names/refs.ts'
import type { Meant } from './names/resolve.ts'
import type { Kept, KeptLimit } from './names/retained-blocks.ts'
import type { S3Keys } from './names/s3.ts'
import type { TreeCache } from './names/tree-cache.ts'
import type { WhatIfOptions } from './names/what-if.ts'
import type { Origins, Tokens } from './nodes/access.ts'
import type { AdmissionCalls, InviteLimits } from './nodes/admission.ts'
import type { List } from './nodes/list.ts'
import type { EventOptions, ImportOptions } from './nodes/ndjson-calls.ts'
import type { NodeCalls } from './nodes/node-calls.ts'
import type { Fetch, OnWork } from './nodes/nodes.ts'
import type {
  ContentStat,
  DagStatus,
  FsckProgress,
  FsckReport,
  GcResult,
  LeaveProgress,
  NetworkScrub,
  NodeEvent,
  NodeInfo,
  NodeStatus,
  PeerInfo,
  Pin,
  ProofProgress,
  ProofResult,
  Safety,
  ScrubProgress,
  ScrubResult,
  Signalled,
  UsageReport,
  WhatIf
} from './nodes/types.ts'
import type { Bucket } from './upload/bucket-types.ts'
import type { PutOptions, TreeOptions } from './upload/importer.ts'
import type { CreatedLink, LinkOptions } from './upload/link.ts'
import type { WithNaming } from './upload/naming.ts'
import type { Put } from './upload/put.ts'
import type { Shared, ShareOptions } from './upload/share.ts'
import type { DirEntry, Source } from './upload/source.ts'
import type { Trash } from './upload/trash.ts'

export interface ClientOptions {
  /** The URL of one node's HTTP API. In a private network, other members serve while that node is down. */
  url?: string
  /** The URLs of the only nodes to use, tried in order. A per-node token overrides `token`. */
  urls?: readonly (string | { url: string; token?: string })[]
  /** An API token, or the `token` file of a data directory. One serves all nodes of a private network. */
  token?: string
  /**
   * For `https` URLs, on Node: PEM certificates or SHA-256 fingerprints to trust instead of the public
   * authorities. It has no effect in browsers, or with `fetch`.
   */
  trust?: string | readonly string[]
  /** Used in place of the global `fetch`. It is called with the URL as text. */
  fetch?: Fetch
  /** How long a node may stall on a block before the next node is tried, ms. A slow line lengthens it. */
  stallMs?: number
  /**
   * The key that signs this client's refs, instead of the first node's. The private key never leaves the
   * client.
   */
  key?: RefKey
  /**
   * Read blocks directly from holders that are reachable and allow anonymous reads. Other blocks come through
   * the configured nodes. On by default on Node; not available in browsers.
   */
  direct?: boolean
  /**
   * Encryption keys, 32 random bytes each. The first encrypts; all are tried for decryption. Data encrypted
   * with a lost key cannot be recovered.
   */
  secrets?: readonly Uint8Array[]
  /**
   * Whether puts encrypt by default. Unless set, they do so only in a public network. CAR imports are never
   * encrypted.
   */
  encrypt?: boolean
  /**
   * The URL of a node's file gateway, such as `http://192.168.1.5:7490`. Blocks are read there first, without
   * a token. With this option, `url` may be omitted.
   */
  files?: string
  /**
   * How long a put retries while the nodes it needs are unreachable, ms. Default: 30 s. It does not retry if
   * none of them has ever answered.
   */
  holdOutMs?: number
  /**
   * On Node, receive large responses into shared memory, so that worker threads can hash them. This halves
   * the main thread's work, but `Blob`, `Response` and WebCrypto reject such bytes. Default: false.
   */
  sharedMemory?: boolean
  /** Reports the progress of long-running requests: the status or removal of a large tree, and `usage`. */
  onProgress?: OnWork
}

export interface Client {
  /**
   * Puts one file. The option `ref` does what `cairn put --name` does.
   *
   * @example
   * const { cid, size } = await client.put('hello', { title: 'greeting' })
   * size // 5
   * await (await client.get(cid)).text() // 'hello'
   * await client.put('first', { ref: 'latest' })
   * await client.put('second', { ref: 'latest' })
   * await (await client.get('latest')).text() // 'second'
   */
  put(source: Source, options?: WithNaming<PutOptions>): Put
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
    options?: WithNaming<PutOptions> & TreeOptions
  ): Put
  /**
   * A file, or a range of it, by CID, `CID/path`, or a name in the place of the CID.
   *
   * @example
   * await client.put('0123456789', { ref: 'digits' })
   * const file = await client.get('digits', { range: { start: 2, end: 4 } })
   * file.length // 3
   * await file.text() // '234'
   * await file.range({ start: 8 }).text() // '89'
   *
   * @throws NO_PROVIDER, BLOCK_CORRUPT, BAD_DAG, NOT_FOUND
   */
  get(cid: CID | string, options?: GetOptions): Promise<Got>
  /**
   * Fetches one verified block. With `decrypt`, returns the plaintext of an encrypted block. @throws
   * WRONG_SECRET
   */
  getBlock(cid: CID | string, options?: Signalled & { decrypt?: boolean }): Promise<Uint8Array>
  /** Lists the files, directories and symlinks below a CID with their paths, without file contents. */
  walk(cid: CID | string, options?: Signalled): List<WalkEntry>
  /** The entries of one directory. */
  ls(cid: CID | string, options?: Signalled): List<Entry>
  /** The type, size, digests and replication status of a CID or `CID/path`. */
  stat(cid: CID | string, options?: Signalled): Promise<ContentStat>
  /**
   * Whether the network stores a CID with all the blocks below it, without downloading them. Content that
   * nothing retains counts until it is collected.
   * @example
   * await client.has((await client.put('here')).cid) // true
   * await client.has('bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyka') // false
   *
   * @throws UNREACHABLE if a missing block may be on a node that has not answered
   */
  has(cid: CID | string, options?: Signalled): Promise<boolean>
  /** The state of the node and its network. */
  status(): Promise<NodeStatus>
  /** The copies of everything below a CID or name. */
  status(cid: CID | string, options?: Signalled): Promise<DagStatus>
  /**
   * Resolves when every block of the DAG has at least `replicas` replicas.
   * @example
   * const { cid } = await client.put('wanted')
   * (await client.waitFor(cid, { replicas: 1 })).verdict // 'healthy'
   */
  waitFor(cid: CID | string, options: { replicas: number } & Signalled): Promise<DagStatus>
  /** The identity, version and network of the node that answers. */
  node(): Promise<NodeInfo>
  /** The nodes of the network, with their states. */
  peers(): List<PeerInfo>
  /** An invite string with which another machine can join the network. Limits need a private network. */
  invite(options?: InviteLimits & Signalled): Promise<string>
  /** The node's events from now on, until the signal is aborted. */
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
   * (await client.refs.history('story')).map(({ type }) => type) // ['current', 'earlier']
   * await client.refs.rollback('story')
   * await (await client.get('story')).text() // 'first'
   */
  readonly refs: Refs & RefHistory
  /**
   * Opens a name as a key-value bucket that supports concurrent writers.
   * @example
   * const notes = client.bucket('notes')
   * await notes.put('2024/may.txt', 'a note')
   * await (await notes.get('2024/may.txt')).text() // 'a note'
   * (await notes.list({ prefix: '2024/' })).map(({ key }) => key) // ['2024/may.txt']
   * await notes.get('2025') // undefined
   */
  bucket(name: string): Bucket
  /** Deletions and moves within a name that can be undone for seven days. */
  readonly trash: Trash
  /** Read replicas of names, on the first node. */
  readonly mirrors: Mirrors
  /**
   * The directories and files that a ref already retains, and their copies, for `putDir`. Undefined if it is
   * missing or too large. With `pin`, those of that pin instead: a later state that the ref has not got yet.
   *
   * `unchanged` is the result of an earlier put whose entries are known to be the same now. The tree is then
   * not read, and `putDir` only commits it again. Undefined unless the ref has that tree and its blocks.
   */
  kept(
    name: string,
    options?: Signalled &
      KeptLimit & {
        cache?: TreeCache | undefined
        pin?: Pin | undefined
        unchanged?: { cid: CID; digests: CID | undefined }
      }
  ): Promise<Kept | undefined>
  readonly pins: Pins
  /**
   * Creates a share link for an encrypted file or folder: a CID and a key of its own.
   * @throws BAD_REQUEST if the content is not encrypted
   */
  share(target: CID | string, options?: ShareOptions): Promise<Shared>
  readonly car: {
    export(cid: CID | string, options?: Signalled): Promise<ReadableStream<Uint8Array>>
    /**
     * Imports a CAR (version 1 or 2) that has a single root. It cannot be encrypted, so it needs
     * `encrypt: false` wherever a put would encrypt.
     */
    import: (source: Source, options?: WithNaming<Omit<PutOptions, 'hash' | 'digests' | 'expect'>>) => Put
  }
  /**
   * A URL that opens a file or folder as it is now, without a token, until it expires or its pin is removed.
   * It leads to a node that serves links, or else to this client's node. The key of encrypted content follows
   * the `#`. A token without the `put` scope gets a signed link to the first node, which cannot be revoked.
   * @throws BAD_REQUEST, WRONG_SECRET
   */
  link(cid: CID | string, options?: LinkOptions): Promise<CreatedLink>
  /** Lower-level reads: the resolution of names and paths, whole trees, and digests. */
  readonly content: Content
  /** The operator's calls: credentials, checks, disks, settings and the removal of nodes. */
  readonly admin: Admin
}

export interface Content {
  /** Resolves `CID/path` or `name/path` to a CID. @throws BAD_CID, NOT_FOUND */
  locate(target: CID | string, options?: Signalled): Promise<CID>
  /** Resolves only the name in `name/path`, and returns the CID or `CID/path`. */
  place(target: CID | string, options?: Signalled): Promise<CID | string>
  /** Resolves a name, a label shown in listings, or a CID. @throws BAD_CID, NOT_FOUND, BAD_REQUEST */
  resolve(target: string, options?: Signalled): Promise<Meant>
  /** The state that a put under this name would replace. Undefined if there is none. */
  nameState(name: string, options?: Signalled): Promise<{ ref: Ref; encrypted: boolean } | undefined>
  /** True if the root is encrypted, whether or not this client has its key. */
  isEncrypted(root: CID | string, options?: Signalled): Promise<boolean>
  /** Whether a put with these options would encrypt. @throws as that put does if it lacks a secret */
  encrypts(
    options?: Signalled & { ref?: string | undefined; encrypt?: boolean | undefined }
  ): Promise<boolean>
  /** Like `walk`, with file contents, in the form that `putDir` accepts. */
  getTree(cid: CID | string, options?: Signalled & { reuse?: boolean }): AsyncGenerator<TreeEntry, void>
  /** Lists the files below a CID with their stored digests. Files put without digests have none. */
  digests(cid: CID | string, options?: Signalled): List<WithDigests>
  /** Finds the pinned files that have this digest (`sha256:HEX`, or md5, sha1, sha512). */
  find(digest: string, options?: Signalled): List<Found>
  /**
   * Returns the buffer of a `getBlock` result for reuse. No part of it may be used afterwards. Optional:
   * otherwise it is garbage-collected.
   */
  release(bytes: Uint8Array): void
}

export interface Admin extends NodeCalls, AdmissionCalls {
  /** Keys for S3 clients. */
  readonly s3Keys: S3Keys
  /** Restricted API tokens. In a private network they are valid on every node. */
  readonly tokens: Tokens
  /** Web origins that may call the first node (CORS). */
  readonly origins: Origins
  /** The backup states that a network of friends has locked. */
  readonly locks: StateLocks
  /**
   * Simulates the loss of nodes (`node:NAME`, `node:ID`, `zone:ZONE`): reports the data that would be lost or
   * under-replicated, in total and per pin and ref.
   * @throws NOT_FOUND, BAD_REQUEST for unknown nodes
   */
  whatIf(lose: readonly string[], options?: WhatIfOptions): Promise<WhatIf>
  /** Only the network-wide totals of `whatIf`. */
  safetyWithout(lose: readonly string[], options?: Signalled): Promise<Safety>
  /**
   * Has the first node copy a bucket from another S3 server, as `cairn import` does. The copy is incomplete
   * if the result's `findings` count an `omitted` or a `mismatch`. It needs the HTTP API.
   */
  importBucket(name: string, options: ImportOptions): Promise<ImportProgress>
  /** Removes a dead node from the node list. It reappears if it comes back online. */
  forget(id: string, options?: Signalled): Promise<void>
  /**
   * A one-time sign-in URL for the first node's web UI, valid for an hour. With `secret`, it also unlocks the
   * browser that opens it within five minutes. The secret is encrypted in the URL, and sent to no node.
   */
  page(options?: { secret?: Uint8Array | undefined }): Promise<string>
  /** Challenges every holder of every block of the DAG to prove that it stores it. */
  prove(
    cid: CID | string,
    options?: Signalled & { onProgress?: (progress: ProofProgress) => void }
  ): Promise<ProofResult>
  /**
   * Finds the lost blocks of a name, and makes the rest usable again. Lost objects of a bucket then fail with
   * DATA_LOST. `gone` are the ids of offline nodes that are lost for good. With `discardRanges`, the keys of
   * lost ranges are absent from now on. With `accept`, the status no longer reports the loss.
   * @throws UNREACHABLE if another offline node may have the blocks
   */
  salvage(
    ref: Pick<Ref, 'name' | 'owner' | 'hiddenAs'>,
    options?: Signalled & { gone?: readonly string[]; discardRanges?: boolean; accept?: boolean }
  ): Promise<Damage>
  /** Scrubs the first node's disk now. @throws BUSY if a scrub is already running */
  scrub(options?: Signalled & { onProgress?: (progress: ScrubProgress) => void }): Promise<ScrubResult>
  /** Scrubs the disks of all nodes, and sums up the results. */
  scrubNetwork(
    options?: Signalled & { onProgress?: (progress: ScrubProgress) => void }
  ): Promise<NetworkScrub>
  /**
   * Compares the blocks that all names and pins reach with the claims on all nodes of a private network. With
   * `repair`, it claims unclaimed blocks and ends leaked claims. @throws BAD_REQUEST in another network, BUSY
   */
  fsck(
    options?: Signalled & { repair?: boolean; onProgress?: (progress: FsckProgress) => void }
  ): Promise<FsckReport>
  /** Storage used by each name and pin of every owner, and the share that nothing else references. */
  usage(options?: Signalled): Promise<UsageReport>
  /**
   * Reports the first node's unclaimed blocks. With `now`, garbage-collects them without the grace period.
   */
  gc(options?: Signalled & { now?: boolean }): Promise<GcResult>
  /**
   * Decommissions the first node. With `force`, it leaves without handing over its replicas. If the
   * handover fails, the signal aborts or the connection ends, the node stays a full member.
   * @throws unless forced, TOO_FEW_REPLICAS or LAST_COPY if the other nodes cannot hold enough replicas
   */
  leave(options?: Signalled & { onProgress?: (left: LeaveProgress) => void; force?: boolean }): Promise<void>
  /** Stops the first node. */
  stop(): Promise<void>
}
