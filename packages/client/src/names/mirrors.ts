/**
 * Client API for mirrors (read replicas of names) on the first node. Another owner's name is given as
 * `owner/name`.
 */
import { hideName, type Mirror, type Promoted, parseCid } from '@cairn/blocks'
import {
  CairnError,
  decodeRefBody,
  fromHex,
  fromRefName,
  MIRROR_LEASE_MS,
  type PeerId,
  type RefBody,
  toHex,
  toRefName
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { type List, listOfAll } from '../nodes/list.ts'
import { jsonPost, type NodeAt, type Nodes } from '../nodes/nodes.ts'
import { wait } from '../nodes/wait.ts'
import { type Named, nameDecryptor } from './encrypted-names.ts'
import type { RefKey } from './keys.ts'
import { splitOwner } from './owners.ts'
import { recordOf, toReceipts, toRef } from './ref-read.ts'
import type { Refs, RefWithReceipts } from './ref-types.ts'
import { signBody } from './ref-write.ts'

/** Polling interval of `waitFor`, ms. */
const POLL_MS = 250

export interface MirrorOptions {
  signal?: AbortSignal | undefined
}

export interface MirrorPromotion {
  ref: RefWithReceipts
  from: Promoted
  /** False if `ref` is a copy, which the readers of the mirrored name do not follow. */
  isFailover: boolean
}

export interface Mirrors {
  /**
   * Starts to mirror `name` or `owner/name` on the first node, or changes the mirror's lag. With `auto`, it
   * mirrors only while the name is read often, and for `leaseMs` afterwards (default 10 min).
   */
  add(
    ref: string,
    options?: MirrorOptions & { lagMs?: number; auto?: boolean; leaseMs?: number }
  ): Promise<Mirror>
  list(options?: MirrorOptions): List<Mirror>
  /** @throws NOT_FOUND, BAD_REQUEST if the name is ambiguous */
  get(ref: string, options?: MirrorOptions): Promise<Mirror>
  /** @throws NOT_FOUND */
  rm(ref: string, options?: MirrorOptions): Promise<Mirror>
  /**
   * Fails the name over to the mirror's last complete state, without its voters. All readers follow, and
   * later updates become forks. With `name`, or without the name's key, the mirror ends and becomes a copy
   * instead.
   * @throws NOT_FOUND, BAD_REQUEST; FORBIDDEN for a name of another key in a private network, without `name`
   */
  promote(ref: string, options?: MirrorOptions & { name?: string }): Promise<MirrorPromotion>
  /**
   * Resolves once the mirror has a complete copy of the newest root that its node knows. @throws NOT_FOUND
   */
  waitFor(
    ref: { owner: string; name: string },
    options?: MirrorOptions & { onProgress?: (mirror: Mirror) => void }
  ): Promise<Mirror>
}

type Json = Record<string, unknown>

/** The caller's signing key, and its encryption keys. */
export interface Caller {
  key: RefKey | undefined
  secrets: readonly Uint8Array[]
}

const pathOf = ({ owner, name }: { owner: string; name: string }) =>
  `/v1/mirrors/${owner}/${encodeURIComponent(name)}`

export function createMirrors(
  nodes: Nodes,
  refs: Pick<Refs, 'get' | 'list' | 'owner'>,
  { key, secrets }: Caller
): Mirrors {
  const decryptName = nameDecryptor(secrets)
  const { first } = nodes
  const listed = async (signal: AbortSignal | undefined): Promise<Mirror[]> => {
    const { mirrors } = (await nodes.json(first, { path: '/v1/mirrors', signal })) as { mirrors: Json[] }
    return mirrors.map(toMirror)
  }
  /** Decrypts and unescapes the mirror's name. */
  const decorate = async (mirror: Mirror): Promise<Mirror> => {
    const { hiddenAs, ...named } = await decryptName<Mirror & Named>(mirror)
    return hiddenAs === undefined ? { ...named, name: fromRefName(named.name) } : named
  }
  const find = async (ref: string, signal: AbortSignal | undefined): Promise<Mirror> => {
    const { owner, name } = splitRef(ref)
    const found: Mirror[] = []
    for (const one of await listed(signal)) {
      if (toRefName((await decorate(one)).name) === name && (owner ?? one.owner) === one.owner)
        found.push(one)
    }
    if (found.length > 0) return soleMatch(ref, found)
    throw new CairnError('NOT_FOUND', `this node does not mirror ${ref}`, {
      hint: 'cairn mirror ls lists the mirrors'
    })
  }
  /** The form that nodes store. Only this client can tell whether an encrypted name has that spelling. */
  const nameOfCopy = async (old: Mirror, typed: string, signal: AbortSignal | undefined): Promise<string> => {
    const name = toRefName(typed)
    const hint = 'give the copy another name: --name NEW'
    if ((await refs.list({ name: typed, signal })).length > 0)
      throw new CairnError('BAD_REQUEST', `nothing was promoted: the name ${typed} already exists`, { hint })
    const [secret] = secrets
    const { hiddenAs } = await decryptName<Mirror & Named>(old)
    const stored = secret === undefined || hiddenAs === undefined ? name : await hideName(secret, name)
    if (stored !== undefined) return stored
    throw new CairnError('BAD_NAME', `nothing was promoted: ${typed} is too long to be encrypted`, { hint })
  }
  return {
    async add(ref, { lagMs, auto = false, leaseMs = MIRROR_LEASE_MS, signal } = {}) {
      const target = await ownerOf(refs, ref, signal)
      const request = jsonPost(pathOf(target), { lagMs, leaseMs: auto ? leaseMs : undefined }, signal)
      return decorate(toMirror((await nodes.json(first, request)) as Json))
    },
    list: ({ signal } = {}) => listOfAll(async () => Promise.all((await listed(signal)).map(decorate))),
    get: async (ref, { signal } = {}) => decorate(await find(ref, signal)),
    async rm(ref, { signal } = {}) {
      const found = await find(ref, signal)
      await nodes.json(first, { method: 'DELETE', path: pathOf(found), signal })
      return decorate(found)
    },
    async promote(ref, { name, signal } = {}) {
      const old = await find(ref, signal)
      const { name: plainName } = await decorate(old)
      const stored =
        name === undefined ? undefined : name === plainName ? old.name : await nameOfCopy(old, name, signal)
      const { ref: promoted, from } = await promote({ nodes, node: first, key }, old, {
        name: stored,
        signal
      })
      return {
        ref: await decryptName(promoted),
        from: { ...from, name: plainName },
        isFailover: promoted.owner === old.owner && toRefName(promoted.name) === old.name
      }
    },
    async waitFor({ owner, name }, { signal, onProgress } = {}) {
      if (name === undefined) throw new TypeError('mirrors.waitFor takes the result of add, get or list')
      for (;;) {
        signal?.throwIfAborted()
        const mirror = await decorate(await find(`${owner}/${name}`, signal))
        onProgress?.(mirror)
        if (mirror.lag.heardMs !== undefined && mirror.primary?.root === undefined) throw noRoot(mirror)
        if (mirror.whole !== undefined && mirror.lag.updates === 0 && mirror.lag.heardMs !== undefined)
          return mirror
        await wait(POLL_MS, signal)
      }
    }
  }
}

interface Promoting {
  nodes: Nodes
  node: NodeAt
  key: RefKey | undefined
}

/** A client with a key signs the record that the node drafts. */
async function promote(
  { nodes, node, key }: Promoting,
  old: Mirror,
  { name, signal }: { name: string | undefined; signal: AbortSignal | undefined }
): Promise<{ ref: RefWithReceipts; from: Promoted }> {
  const post = async (path: string, body: Json) =>
    (await nodes.json(node, jsonPost(path, body, signal))) as Json
  const options = name === undefined ? {} : { name }
  const json = await post(
    `${pathOf(old)}/promote`,
    key === undefined ? options : { ...options, owner: key.id }
  )
  const from = toPromoted(json.from as Json)
  if (key === undefined) {
    const created = json.ref as Json
    return { ref: { ...toRef(created), receipts: toReceipts(created.receipts) }, from }
  }
  const target = { owner: key.id, name: options.name ?? old.name }
  const isFailover = target.owner === old.owner && target.name === old.name
  const body = checkedDraft(json, target, from)
  if (isFailover) await checkFailover(body, json.mirrored)
  const record = await signBody(key, body)
  const refPath = `/v1/refs/${key.id}/${encodeURIComponent(record.name)}`
  const outcome = await post(`${refPath}/propose`, { record: toHex(record.bytes) })
  if (outcome.type !== 'acknowledged') {
    throw new CairnError(
      'REF_CONFLICT',
      `${fromRefName(record.name)} was not promoted: its new voters did not acknowledge it`,
      { hint: 'try again' }
    )
  }
  if (!isFailover) await nodes.json(node, { method: 'DELETE', path: pathOf(old), signal })
  const made = ((await nodes.json(node, { path: refPath, signal })) as Json).ref as Json
  return { ref: { ...toRef(made), receipts: toReceipts(outcome.receipts) }, from }
}

/** The error for a mirrored name that has no root, for which `waitFor` would wait for ever. */
function noRoot({ owner, name, primary }: Mirror): CairnError {
  const why = primary === undefined ? `there is no ${owner}/${name}` : `${name} was removed`
  return new CairnError('NOT_FOUND', why, {
    hint: `mirroring resumes if the name returns; to stop it: cairn mirror rm ${owner}/${name}`
  })
}

function splitRef(ref: string): { owner: string | undefined; name: string } {
  const { owner, name } = splitOwner(ref)
  return { owner, name: toRefName(name) }
}

/** The caller's own name takes precedence. A bare name is never a stranger's. */
async function ownerOf(
  refs: Pick<Refs, 'get' | 'list' | 'owner'>,
  ref: string,
  signal: AbortSignal | undefined
): Promise<{ owner: string; name: string }> {
  const { owner, name } = splitRef(ref)
  if (owner !== undefined) {
    // A node's id may resolve to the network's name. A name that does not exist yet can be mirrored too.
    const known = await refs.get(fromRefName(name), { owner, signal }).catch(() => undefined)
    return { owner: known?.owner ?? owner, name: known?.hiddenAs ?? name }
  }
  const found = (await refs.list({ trusted: true, name: fromRefName(name), signal })).map((one) => {
    return { owner: one.owner, name: one.hiddenAs ?? name }
  })
  const own = await refs.owner(signal)
  return found.find((one) => one.owner === own) ?? soleMatch(ref, found)
}

function soleMatch<T extends { owner: string; name: string }>(ref: string, found: readonly T[]): T {
  const [one, another] = found
  if (one === undefined) {
    throw new CairnError('NOT_FOUND', `there is no ${ref}`, {
      hint: "cairn ref ls --all lists all names; another owner's is written OWNER/NAME"
    })
  }
  if (another === undefined) return one
  const owners = found.map(({ owner, name }) => `${owner}/${name}`)
  throw new CairnError('BAD_REQUEST', `${ref} matches several names: ${owners.join(', ')}`, {
    hint: 'name the owner too: OWNER/NAME'
  })
}

/** Decodes the node's draft and checks that it matches the request. @throws BAD_MESSAGE */
function checkedDraft(json: Json, { owner, name }: { owner: PeerId; name: string }, from: Promoted): RefBody {
  const body = decodeRefBody(fromHex(String(json.body)))
  if (body.owner === owner && body.name === name && body.root?.join() === from.root.bytes.join()) return body
  throw wrongDraft()
}

/** A failover must be a recovery of a state that this key has signed, with its terms. @throws BAD_MESSAGE */
async function checkFailover(body: RefBody, mirrored: unknown): Promise<void> {
  const record = await recordOf(mirrored, body)
  const termsOf = ({ root, replicas, lifetimeMs, keep }: RefBody) =>
    [root, replicas, lifetimeMs, keep].join(' ')
  const isRecovery =
    body.epoch > record.epoch && body.since === record.sequence + 1 && body.sequence === body.since
  if (!isRecovery || termsOf(body) !== termsOf(record)) throw wrongDraft()
}

function wrongDraft(): CairnError {
  return new CairnError(
    'BAD_MESSAGE',
    'nothing was promoted: the node drafted a record that differs from the request'
  )
}

function toPromoted(json: Json): Promoted {
  const behind = json.behind as Json & { beyond: Json[] }
  return {
    ...(json as unknown as Promoted),
    name: fromRefName(String(json.name)),
    root: parseCid(String(json.root)),
    behind: { ...behind, beyond: behind.beyond.map(withParsedRoot) } as unknown as Promoted['behind']
  }
}

function toMirror(json: Json): Mirror {
  const { whole, primary, ...rest } = json as Json & { whole?: Json; primary?: Json }
  const cids = (texts: unknown): CID[] => ((texts ?? []) as unknown[]).map((text) => parseCid(String(text)))
  return {
    ...rest,
    ...(whole === undefined ? {} : { whole: { ...withParsedRoot(whole), digests: cids(whole.digests) } }),
    ...(primary === undefined ? {} : { primary: withParsedRoot(primary) })
  } as unknown as Mirror
}

function withParsedRoot({ root, ...rest }: Json): Json {
  return root === undefined ? rest : { ...rest, root: parseCid(String(root)) }
}
