/**
 * Client-side commits to encrypted buckets: nodes receive only encrypted files and tree nodes. After a
 * compare-and-swap conflict the changes are applied again to the winner's tree.
 */
import {
  applyChanges,
  type Block,
  CODECS,
  type Condition,
  createGroupCommit,
  emptySealedBucket,
  encryptedRoot,
  getObject,
  keptAs,
  linked,
  type ObjectChange,
  openPart,
  sealBucket,
  sealFile,
  settle
} from '@cairn/blocks'
import { CairnError, fromRefName, type RefVersion } from '@cairn/core'
import { base64url } from 'multiformats/bases/base64'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import type { Reading } from '../encryption/decrypting-reader.ts'
import { askAny, type Nodes } from '../nodes/nodes.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import { wait } from '../nodes/wait.ts'

/** Changes per commit. Their tree nodes fit into one request. */
const TOGETHER_MAX = 50
/** Limit on queued changes. */
const WAITING_MAX = 20_000
/** Conflicts after which a change fails. */
const TRIES_MAX = 20
/** Upper bound of the random backoff per conflict so far, ms. */
const APART_MS = 20
const ID_BYTES = 6

export interface EncryptedBucketDeps {
  readonly nodes: Nodes
  /** Fetches blocks as stored, without decrypting them. */
  readonly fetchBlock: FetchBlock
  readonly reading: Pick<Reading, 'fetchBlock'>
  readonly secrets: readonly Uint8Array[]
  /** Quorum read of the bucket's ref. Undefined if there is none. */
  latest(): Promise<(RefVersion & { root?: CID | undefined }) | undefined>
}

type Change = ObjectChange & Condition

/** Existence and encryption key of a bucket. Encryption is fixed at creation. */
export interface Kind {
  isThere: boolean
  secret: Uint8Array | undefined
}

export interface EncryptedBucket {
  /** @throws WRONG_SECRET */
  kind(): Promise<Kind>
  /** Encrypts the blocks of one file. */
  file(secret: Uint8Array, blocks: UploadBlocks): UploadBlocks
  /** Returns false if there is a bucket already. */
  create(secret: Uint8Array): Promise<boolean>
  /** @param secret for a bucket that is not there yet @throws PRECONDITION_FAILED, BUSY, REF_STALE */
  change(change: Change, secret: Uint8Array): Promise<void>
}

/**
 * The bucket's encryption key, or undefined for a plain bucket. @throws CairnError WRONG_SECRET if no key
 * opens it, or if it is an encrypted directory
 */
async function secretAt(
  { fetchBlock, secrets }: Pick<EncryptedBucketDeps, 'fetchBlock' | 'secrets'>,
  root: CID
): Promise<Uint8Array | undefined> {
  if (root.code === CODECS.raw) return undefined
  const bytes = await fetchBlock(root)
  if (encryptedRoot(root, bytes) !== undefined) {
    throw new CairnError('WRONG_SECRET', 'this name holds encrypted files and is not a bucket', {
      hint: 'read it with get and ls, or replace it with another put'
    })
  }
  return (await openPart(secrets, root, bytes))?.secret
}

/** Never cached: if the bucket was just re-created as encrypted, a put would upload plain bytes. */
function kindOf(means: EncryptedBucketDeps): () => Promise<Kind> {
  return async () => {
    const root = (await means.latest())?.root
    return { isThere: root !== undefined, secret: root && (await secretAt(means, root)) }
  }
}

/** Progress is counted in the file's own bytes. */
async function* sealedFile(secret: Uint8Array, blocks: UploadBlocks): UploadBlocks {
  let fileBytes = 0
  const counted = async function* (): UploadBlocks {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      fileBytes = next.value.cid.code === CODECS.raw ? next.value.bytes.length : 0
      yield next.value
    }
    return next.value
  }
  const sealed = sealFile(secret, counted())
  try {
    let next = await sealed.next()
    for (; next.done !== true; next = await sealed.next()) yield { ...next.value, fileBytes }
    return next.value
  } finally {
    await sealed.return(undefined as never)
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
  }
}

interface Write {
  readonly change: Change
  readonly secret: Uint8Array
}

/** @param name the encoded ref name */
export function createEncryptedBucket(means: EncryptedBucketDeps, name: string): EncryptedBucket {
  const queue = createGroupCommit({
    fit: () => TOGETHER_MAX,
    commit: (writes: readonly Write[]) =>
      make(means, name, { changes: writes.map(({ change }) => change), secret: (writes[0] as Write).secret })
  })
  return {
    kind: kindOf(means),
    file: sealedFile,
    create: (secret) => create(means, name, secret),
    async change(change, secret) {
      if (queue.waiting() >= WAITING_MAX) throw tooMany()
      const refused = await queue.add({ change, secret })
      if (refused !== undefined) throw refused
    }
  }
}

async function create(means: EncryptedBucketDeps, name: string, secret: Uint8Array): Promise<boolean> {
  if ((await means.latest())?.root !== undefined) return false
  const { root, blocks } = await emptySealedBucket(secret)
  try {
    await replace(means, name, { before: undefined, root, blocks, files: [] })
    return true
  } catch (error) {
    if (isConflict(error)) return false
    throw error
  }
}

/** For each change, why it was refused. Undefined if it was committed. */
async function make(
  means: EncryptedBucketDeps,
  name: string,
  { changes: asked, secret }: { changes: readonly Change[]; secret: Uint8Array }
): Promise<readonly (CairnError | undefined)[]> {
  const get = (cid: CID) => means.reading.fetchBlock(cid)
  for (let tries = 1; ; tries++) {
    const ref = await means.latest()
    if (ref?.root === undefined) {
      if (asked.every(({ object }) => object === undefined)) return asked.map(() => undefined)
      await create(means, name, secret)
      continue
    }
    const { root: before, epoch, sequence } = ref
    const own = await secretAt(means, before)
    if (own === undefined) throw notEncrypted(name)
    const { changes, refused } = await settle(
      asked.map((one) => [one]),
      (key) => getObject(before, key, get)
    )
    const { root, blocks } = await sealBucket(own, await applyChanges(before, changes.map(linked), get))
    if (root.equals(before)) return refused
    const files = changes.flatMap(({ object }) => (object === undefined ? [] : [keptAs(object.cid)]))
    try {
      await replace(means, name, { before, base: { epoch, sequence }, root, blocks, files })
      return refused
    } catch (error) {
      if (!isConflict(error) || tries >= TRIES_MAX) throw error
      await wait(Math.random() * APART_MS * tries, undefined)
    }
  }
}

interface Replaced {
  before: CID | undefined
  base?: RefVersion
  root: CID
  blocks: readonly Block[]
  files: readonly CID[]
}

/**
 * The commit id lets another node recognize a retry of a commit that already succeeded. A node that cannot
 * tell answers "outcome unknown" instead of REF_STALE, so that the changes are not applied again.
 */
async function replace(
  { nodes }: EncryptedBucketDeps,
  name: string,
  { before, base, ...now }: Replaced
): Promise<void> {
  const body = {
    id: base64url.baseEncode(crypto.getRandomValues(new Uint8Array(ID_BYTES))),
    ...(before === undefined ? {} : { before: `${before}` }),
    root: `${now.root}`,
    nodes: now.blocks.map(({ bytes }) => base64url.baseEncode(bytes)),
    files: now.files.map(String)
  }
  const path = `/v1/buckets/${encodeURIComponent(name)}/root`
  let sends = 0
  await askAny(nodes, async (node) => {
    const post = (json: object) =>
      nodes.json(node, { method: 'POST', path, type: 'application/json', body: JSON.stringify(json) })
    await post({ ...body, base, resent: sends++ > 0 }).catch((error: unknown) => {
      if (!CairnError.is(error, 'BAD_REQUEST')) throw error
      return post(body) // a node of 0.1.0 refuses fields that it does not know
    })
  })
}

/** True for a compare-and-swap conflict. */
const isConflict = (error: unknown): boolean =>
  CairnError.is(error, 'REF_STALE') || CairnError.is(error, 'REF_CONFLICT')

function notEncrypted(name: string): CairnError {
  return new CairnError('REF_STALE', `${fromRefName(name)} was re-created without encryption`, {
    hint: 'retry the write'
  })
}

function tooMany(): CairnError {
  return new CairnError('BUSY', `${WAITING_MAX} writes to this bucket are already queued`, {
    hint: 'await earlier writes first'
  })
}
