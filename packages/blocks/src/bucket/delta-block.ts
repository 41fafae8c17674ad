/**
 * Codec of delta blocks, which hold a busy bucket's recent changes above its tree. They link to every block
 * that they need, so a generic traversal retains and copies the whole bucket. They lack the level of a tree
 * node, so a reader that knows only trees fails. `docs/internals/bucket-format.md` specifies the encoding.
 */
import { CairnError, concat, createLru } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type Block, CODECS, cidOf } from '../dag/cid.ts'
import { badDag, eachField, Fields, fieldOf, type Link, utf8 } from '../dag/dag-pb.ts'
import { cidOfLink, encodeBucketPart, readNode } from '../dag/unixfs.ts'
import { compareKeys } from './keys.ts'
import type { NodeEntry } from './node.ts'
import { firstFieldOf } from './scan.ts'

const VERSION = 2
const KINDS = ['log', 'manifest', 'index', 'leaf'] as const
const FIELDS = { version: 4, kind: 5, key: 6, attributes: 7, folding: 8, cursor: 9 } as const
/** Encoded bytes of the cached blocks. Decoded, they take about five times as much. */
const CACHED_BYTES_MAX = 2 * 1024 * 1024

/** The link of an entry that deletes its key. It is not encoded. */
const NO_LINK: Link = { name: '', cid: new Uint8Array(0), size: 0 }

export interface DeltaBlock {
  readonly kind: (typeof KINDS)[number]
  /** Of a log: the previous root. Of a manifest: the tree. */
  readonly below?: Link | undefined
  /**
   * Of a log or leaf: objects, and deletions, whose `value` is empty. Of an index: the leaves, each with its
   * first key and its filter. Of a manifest: the runs, newest first, each with its statistics.
   */
  readonly entries: readonly NodeEntry[]
  /** Of a manifest: the number of oldest runs that are being folded, and the last key folded so far. */
  readonly folding?: number
  readonly cursor?: string
}

export function encodeDelta({ kind, below, entries, folding = 0, cursor = '' }: DeltaBlock): Block {
  const head = new Fields().varint(FIELDS.version, VERSION).varint(FIELDS.kind, KINDS.indexOf(kind))
  if (folding > 0) head.varint(FIELDS.folding, folding).bytes(FIELDS.cursor, utf8.encode(cursor))
  const extension = [head.end()]
  const links = below === undefined ? [] : [below]
  for (const { key, link, value } of entries) {
    const text = utf8.encode(key)
    extension.push(fieldOf(FIELDS.key, text.length), text, fieldOf(FIELDS.attributes, value.length), value)
    if (value.length > 0) links.push(link.name === '' ? link : { ...link, name: '' })
  }
  const bytes = encodeBucketPart(links, concat(extension))
  return { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
}

/** Whether the block is a delta block of any version. */
export function isDeltaBlock({ cid, bytes }: Block): boolean {
  return cid.code === CODECS['dag-pb'] && firstFieldOf(bytes) === FIELDS.version
}

const decoded = createLru<Uint8Array, { block: DeltaBlock; length: number }>({
  max: CACHED_BYTES_MAX,
  weigh: ({ length }) => length
})

/** @throws CairnError BAD_DAG */
export function decodeDelta(cid: CID, bytes: Uint8Array): DeltaBlock {
  const known = decoded.get(bytes)
  if (known !== undefined) return known.block
  const part = readNode(cid, bytes)
  if (part.type !== 'bucket') return badDag(`${cid} is a ${part.type}, not a bucket's delta`)
  const block = deltaOf(part.links, part.about)
  decoded.set(bytes, { block, length: bytes.length })
  return block
}

const text = new TextDecoder('utf-8', { ignoreBOM: true })

function deltaOf(links: readonly Link[], extension: Uint8Array): DeltaBlock {
  const numbers: number[] = []
  const keys: string[] = []
  const allAttributes: Uint8Array[] = []
  let cursor = ''
  eachField(extension, (field, value) => {
    if (typeof value === 'number') numbers[field] = value
    else if (field === FIELDS.key) keys.push(text.decode(value))
    else if (field === FIELDS.attributes) allAttributes.push(value)
    else if (field === FIELDS.cursor) cursor = text.decode(value)
  })
  const version = numbers[FIELDS.version] ?? 0
  if (version > VERSION) {
    throw new CairnError('BAD_DAG', `this bucket has the newer format ${version}`, { hint: 'upgrade Cairn' })
  }
  const kind = KINDS[numbers[FIELDS.kind] ?? -1]
  const folding = numbers[FIELDS.folding] ?? 0
  if (
    version !== VERSION ||
    kind === undefined ||
    keys.length !== allAttributes.length ||
    folding > keys.length
  )
    return badDag("a bucket's delta is malformed")
  let used = 0
  const nextLink = () => links[used++] ?? badDag("a bucket's delta has too few links")
  const below = kind === 'log' || kind === 'manifest' ? nextLink() : undefined
  const entries = keys.map((key, i): NodeEntry => {
    if (kind !== 'manifest' && i > 0 && compareKeys(keys[i - 1] as string, key) >= 0)
      badDag("a bucket's delta is not sorted")
    const attributes = allAttributes[i] as Uint8Array
    return { key, link: attributes.length === 0 ? NO_LINK : nextLink(), value: attributes }
  })
  if (used !== links.length) badDag("a bucket's delta has too many links")
  return { kind, below, entries, folding, cursor }
}

const targets = new WeakMap<Link, CID>()

/** The CID of a link, as the same object each time, because a CID caches its text. */
export function targetOf(link: Link): CID {
  const cid = targets.get(link) ?? cidOfLink(link)
  targets.set(link, cid)
  return cid
}
