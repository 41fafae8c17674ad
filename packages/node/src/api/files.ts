/** In-process file API types, used by S3, the file gateway and embedded nodes. */
import type { Ack } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

export interface FileOptions {
  replicas?: number
  ack?: Ack
  signal?: AbortSignal
}

/** A bucket as its uploads claim for it. See `OpenBucket.uploadTarget`. */
export interface UploadTarget {
  /** The id and the name of its ref. */
  readonly id: string
  readonly name: string
  readonly sequence: number
  readonly replicas: number
  /** The upload fails unless its blocks get the network's minimum number of copies. */
  readonly minCopies?: true
}

/** A file whose upload has claimed it for a bucket. */
export interface DirectUpload {
  readonly target: UploadTarget
  readonly cid: CID
  /** Called by the bucket once it has accepted the file. */
  onCommitted(): void
}

export interface PutFileOptions extends FileOptions {
  /**
   * Claims the blocks for this bucket, with its replicas and on a quorum, so that its commit need not. Pass
   * `StoredFile.upload` on to the change.
   */
  bucket?: UploadTarget | undefined
  /** Returns the bytes of a small file instead of storing it, to be inlined in a bucket commit. */
  inline?: boolean | undefined
  /**
   * Receives the file's bytes in order, for checksumming on other threads. `put` awaits each promise, and
   * does not modify a piece before then. `sha256` is that of the piece, in hex.
   */
  onChunk?: ChunkConsumer | undefined
  /** Encrypts the file with this key from `Files.dataKeys`. Its `md5` is still that of the plaintext. */
  dataKey?: Uint8Array | undefined
}

type ChunkConsumer = (bytes: Uint8Array, sha256?: Promise<string>) => Promise<unknown>

/** Size limit of a file that is inlined in a bucket commit, bytes. */
export const INLINE_FILE_BYTES_MAX = 128 * 1024

/**
 * A file whose blocks are durable on the requested number of nodes. Its upload claims them until `release` is
 * called. Call it once a name or pin retains the file, or to discard it.
 */
export interface StoredFile {
  readonly cid: CID
  /** The size of the file, bytes. */
  readonly size: number
  /** The MD5 of the file's bytes. */
  readonly md5: Uint8Array
  /**
   * The bytes of a small file put with `carried`. They are not stored until a bucket commit includes them.
   */
  readonly bytes?: Uint8Array
  readonly upload?: DirectUpload
  release(): Promise<void>
}

export interface Range {
  /** The first byte. */
  start: number
  /** The last byte, included. */
  end: number
}

export interface GetFileOptions {
  range?: Range
  signal?: AbortSignal
  /**
   * Whether a piece may be overwritten once the next is asked for, unless it was shared (`blockBuffers`).
   * This spares fresh memory for each block.
   */
  reuse?: boolean
  /** How many blocks are fetched ahead of the reader. 16 by default. */
  readAhead?: number
  /** The key with which the file, or each of its parts, was put. */
  dataKey?: Uint8Array | undefined
}

export interface Files {
  /**
   * Puts a file in bounded memory, whatever its size. A piece of the source is not used any more once the
   * next is asked for.
   * @throws TOO_FEW_REPLICAS, FULL, or what the source throws
   */
  put(source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, options?: PutFileOptions): Promise<StoredFile>
  /** Makes one file of stored ones, in order, without reading their bytes. Its `md5` is empty. */
  join(parts: readonly { cid: CID; size: number }[], options?: FileOptions): Promise<StoredFile>
  /** The verified bytes, in order. @throws NO_PROVIDER, BAD_DAG */
  get(cid: CID, options?: GetFileOptions): AsyncIterable<Uint8Array>
  /** The verified bytes of a plain file of one block, without a stream. Undefined for any other file. */
  getLeaf?(cid: CID, signal?: AbortSignal): Promise<Uint8Array> | undefined
  /**
   * Protects the blocks below `root` from garbage collection until the returned function is called, for a day
   * at most. `get` does this while it is being read.
   */
  hold?(root: CID): () => void
  /** The keys of single files. They are wrapped by `customerKey`, of 32 bytes, or else by the owner's key. */
  dataKeys?: {
    /** @throws WRONG_SECRET if there is no key to wrap it */
    create(customerKey?: Uint8Array): Promise<{ key: Uint8Array; wrapped: string }>
    /** Undefined if another key has wrapped it. */
    unwrap(wrapped: string, customerKey?: Uint8Array): Promise<Uint8Array | undefined>
  }
}
