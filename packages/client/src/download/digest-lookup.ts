/**
 * Lookup of stored file digests, through the digest records that pins reference. A record is only the
 * uploader's assertion; a digest contained in the CID takes precedence. The digests of tiny files in pages
 * are in no record, and are computed.
 */
import {
  accessTo,
  CODECS,
  type Digested,
  type Digests,
  type GetBlock,
  isEncrypted,
  type NamedDigest,
  type Opener,
  type Root,
  readFile,
  readRecord,
  type WalkEntry,
  walk
} from '@cairn/blocks'
import { CairnError, sleepingBlockOf, toHex } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { isUncounted } from '../nodes/placement.ts'
import type { BareRoot, PeerInfo, Pin } from '../nodes/types.ts'
import { hasDerivedDigests, withDerivedDigests } from './derived-digests.ts'
import type { FetchBlock, FetchOptions } from './fetch-blocks.ts'
import { READ_AHEAD_BLOCKS } from './get.ts'

/** Files looked up in one pass over the records, at about 300 bytes each. */
const LOOKUPS_MAX = 20_000
/** Pins of other roots that are searched for a file's digests. No index leads from a file to its pins. */
const OTHER_PINS_MAX = 10_000

/** Names are always included, because their number has a limit. */
export interface PinSelection {
  /** Only the pins of this root. */
  readonly cid?: CID
  readonly pinsMax?: number
}

/** `isEarlier`: a name's earlier state, which may have been collected before a higher `keep` included it. */
export type Searched<Root = Pin> = Root & { readonly isEarlier?: boolean }

export interface Records {
  readonly reader: { fetchBlock: FetchBlock; head: Opener<FetchOptions>['head'] }
  pins(selection?: PinSelection): AsyncIterable<Searched<Pin | BareRoot>>
  peers(): Promise<readonly PeerInfo[]>
  readonly signal: AbortSignal | undefined
}

/** A file listed in a digest record, and the pin that the record belongs to. */
export interface Found extends Digested {
  readonly pin: Pin
}

/** A file of a tree with its stored digests, if any. */
export interface WithDigests {
  readonly path: readonly string[]
  readonly cid: Root['cid']
  readonly size: number
  readonly digests: Digests
}

function blocksOf({ reader, signal }: Records): GetBlock {
  return (cid) => reader.fetchBlock(cid, { signal })
}

async function* recordedFiles(records: Records, pin: Searched<BareRoot>): AsyncGenerator<Digested, void> {
  if (pin.digests === undefined) return
  const bytes = readFile(pin.digests, blocksOf(records), { readAhead: READ_AHEAD_BLOCKS })
  try {
    for await (const file of readRecord(bytes)) if (!contradicted(file)) yield file
  } catch (error) {
    if (!(await isGone(records, pin, error))) throw error
  }
}

/**
 * Every lookup may search a record, so one that is gone for good must not fail them all. That is a record
 * that a recovery has found lost, or that of an earlier state if no offline node may have it.
 */
async function isGone(records: Records, pin: Searched<BareRoot>, error: unknown): Promise<boolean> {
  if (!CairnError.is(error, 'NO_PROVIDER') || sleepingBlockOf(error) !== undefined) return false
  if (pin.isDamaged === true) return true
  return pin.isEarlier === true && !(await records.peers()).some(isUncounted)
}

/** False for a tree that this client cannot open, whose record is not searched either. */
async function hasPages({ reader, signal }: Records, { root, digests }: Pin): Promise<boolean> {
  if (root.code !== CODECS['dag-pb'] || (digests !== undefined && !isEncrypted(digests))) return false
  try {
    return (await reader.head(root, { signal }))?.hasPages === true
  } catch (error) {
    if (CairnError.is(error, 'WRONG_SECRET') || CairnError.is(error, 'NO_PROVIDER')) return false
    throw error
  }
}

async function* unrecordedFiles(root: CID, getBlock: GetBlock): AsyncGenerator<Omit<Digested, 'digests'>> {
  for await (const entry of walk(root, getBlock, { readAhead: READ_AHEAD_BLOCKS }))
    if (entry.type === 'file' && hasDerivedDigests(entry.cid))
      yield { path: entry.path.join('/'), cid: entry.cid, size: entry.size }
}

async function* filesOf(records: Records, pin: Searched): AsyncGenerator<Digested, void> {
  const getBlock = blocksOf(records)
  yield* recordedFiles(records, pin)
  if (await hasPages(records, pin)) yield* withDerivedDigests(unrecordedFiles(pin.root, getBlock), getBlock)
}

/** Whether a digest contradicts the CID, which contains the hash of a single-block file. */
function contradicted({ cid, digests }: Digested): boolean {
  if (cid.code !== CODECS.raw) return false
  const name = cid.multihash.code === 0x12 ? 'sha256' : cid.multihash.code === 0x13 ? 'sha512' : undefined
  return name !== undefined && digests[name] !== undefined && digests[name] !== toHex(cid.multihash.digest)
}

/**
 * Finds the pinned files that have this digest, once per path and pin.
 * @throws CairnError NO_PROVIDER for an unreadable record, after all others have been searched
 */
export async function* findByDigest(
  records: Records,
  { name, hex }: NamedDigest
): AsyncGenerator<Found, void> {
  let failure: { error: unknown } | undefined
  for await (const searched of records.pins()) {
    if (!('owner' in searched)) continue
    const { isEarlier: _, ...pin } = searched
    try {
      let named = false
      for await (const file of filesOf(records, searched)) {
        if (file.digests[name] !== hex) continue
        named ||= file.cid.equals(pin.root)
        yield { ...file, pin }
      }
      if (named || !isNamedBy(pin.root, { name, hex })) continue
      yield { path: pin.name ?? '-', cid: pin.root, size: pin.bytes, digests: { [name]: hex }, pin }
    } catch (error) {
      records.signal?.throwIfAborted()
      failure ??= { error }
    }
  }
  if (failure !== undefined) throw failure.error
}

/** A single-block file is found by its CID's hash, even without a digest record. */
function isNamedBy({ code, multihash }: CID, { name, hex }: NamedDigest): boolean {
  const hash = name === 'sha256' ? 0x12 : name === 'sha512' ? 0x13 : undefined
  return code === CODECS.raw && multihash.code === hash && toHex(multihash.digest) === hex
}

/** The known digests of these files, by CID. The pins and names of `root` are searched first. */
export async function digestsByCid(
  records: Records,
  cids: readonly CID[],
  root: CID
): Promise<Map<string, Digests>> {
  const found = new Map<string, Digests>()
  const tiny = cids.filter(hasDerivedDigests).map((cid) => ({ cid }))
  for await (const { cid, digests } of withDerivedDigests(tiny, blocksOf(records)))
    found.set(`${cid}`, digests)
  const missing = new Set(cids.map(String).filter((key) => !found.has(key)))
  let failure: { error: unknown } | undefined
  async function* inOrder(): AsyncGenerator<Searched<BareRoot>> {
    // No node may learn a CID from inside an encrypted tree.
    const ofRoot = accessTo(root) === undefined ? records.pins({ cid: root }) : []
    for await (const pin of ofRoot) if (pin.root.equals(root)) yield pin
    for await (const pin of records.pins({ pinsMax: OTHER_PINS_MAX })) {
      const isOtherFile = pin.root.code === CODECS.raw && !missing.has(`${pin.root}`)
      if (!isOtherFile && !pin.root.equals(root)) yield pin
    }
  }
  for await (const pin of missing.size === 0 ? [] : inOrder()) {
    try {
      for await (const { cid, digests } of recordedFiles(records, pin)) {
        const key = cid.toString()
        if (!missing.delete(key)) continue
        found.set(key, digests)
        if (missing.size === 0) break
      }
    } catch (error) {
      records.signal?.throwIfAborted()
      failure ??= { error }
    }
    if (missing.size === 0) break
  }
  // An unreadable record must not be reported as "no digests".
  if (missing.size > 0 && failure !== undefined) throw failure.error
  return found
}

/** The files of a tree in walk order, each with its known digests. */
export async function* withDigests(
  records: Records,
  root: CID,
  tree: AsyncIterable<WalkEntry>
): AsyncGenerator<WithDigests, void> {
  let batch: Extract<WalkEntry, { type: 'file' }>[] = []
  const lookup = async (): Promise<WithDigests[]> => {
    const cids = batch.map(({ cid }) => cid)
    const found = cids.length === 0 ? new Map<string, Digests>() : await digestsByCid(records, cids, root)
    const all = batch.map(({ path, cid, size }) => ({ path, cid, size, digests: found.get(`${cid}`) ?? {} }))
    batch = []
    return all
  }
  for await (const entry of tree) {
    if (entry.type !== 'file') continue
    batch.push(entry)
    if (batch.length === LOOKUPS_MAX) yield* await lookup()
  }
  yield* await lookup()
}
