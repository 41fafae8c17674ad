/** In-process dispatch of client requests, with the same routes and JSON as the HTTP gateway. */
import { type BucketQuota, type BucketSettings, HIDDEN, parseCid, type TrashUpdate } from '@cairn/blocks'
import type { Call } from '@cairn/client/parts'
import { CairnError, fromHex, fromRefName, given, type PeerId, type RefVersion } from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import type { BroughtBlocks, CairnNode, PutBlock, PutOptions, RefAsked } from '../api/node.ts'
import type { TrashEdit, TrashStep } from '../api/trash.ts'
import { toJson } from '../base/json.ts'
import { blocksIn } from '../blocks/small-car.ts'

type Node = Omit<CairnNode, 'client'>
type Json = Record<string, unknown>

interface Asked {
  /** The path segments that match the route's `:` placeholders. */
  params: readonly string[]
  query: URLSearchParams
  body: Json
  /** The blocks of a CAR body. */
  blocks(): Promise<PutBlock[]>
  signal?: AbortSignal
}
type Answer = (node: Node, asked: Asked) => unknown

/** @throws CairnError from the node; BAD_REQUEST for routes that only a server has */
export async function inProcessRoutes(node: Node, call: Call): Promise<unknown> {
  const { pathname, searchParams: query } = new URL(call.path, 'http://node')
  const words = pathname.split('/').slice(2).map(decodeURIComponent)
  const found = ANSWERS.find(({ method, path }) => {
    const fits = path.length === words.length && path.every((word, i) => word === ':' || word === words[i])
    return method === (call.method ?? 'GET') && fits
  })
  if (found === undefined) {
    throw new CairnError('BAD_REQUEST', `${words.join('/')} is not available on an in-process node`, {
      hint: 'serve the node with serveNode, and connect with createClient({ url })'
    })
  }
  const { body = '{}', signal } = call
  const told = await found.answer(node, {
    params: words.filter((_, i) => found.path[i] === ':'),
    query,
    body: typeof body === 'string' ? (JSON.parse(body) as Json) : {},
    // copied, because the caller reuses the buffer while replication may still be in progress
    blocks: () => blocksIn(new Uint8Array(body as Uint8Array)),
    ...(signal === undefined ? {} : { signal })
  })
  return JSON.parse(toJson(told ?? {}))
}

const ref = ([owner, name]: readonly string[]) => ({ owner: owner as PeerId, name: name as string })
const cid = ([text = '']: readonly string[]) => parseCid(text)
const upload = (node: Node, { params: [id = ''] }: Asked) => node.upload(id)
const treeIn = ({ before, root, nodes, files }: Json) => ({
  before: before === undefined ? undefined : parseCid(String(before)),
  root: parseCid(String(root)),
  nodes: (nodes as string[]).map((text) => new Uint8Array(Buffer.from(text, 'base64url'))),
  files: (files as string[]).map(parseCid)
})
const signalOption = ({ signal }: Asked) => (signal === undefined ? {} : { signal })

function losses({ query }: Asked): { without?: string[]; replicas?: number } {
  const replicas = query.has('replicas') ? Number(query.get('replicas')) : undefined
  return given({ without: query.has('without') ? query.getAll('without') : undefined, replicas })
}

function putOptions({ query, signal }: Asked): PutOptions {
  const asked = Object.fromEntries(query) as Pick<PutOptions, 'ack'> & { replicas?: string }
  const replicas = asked.replicas === undefined ? undefined : Number(asked.replicas)
  return given({ ack: asked.ack, replicas, receipts: query.has('receipts'), signal })
}

function refAsked({ body: { root, ifRoot, ...rest } }: Asked): RefAsked {
  return {
    ...rest,
    root: root === null ? undefined : root === 'same' ? root : parseCid(String(root)),
    ...(ifRoot === undefined ? {} : { ifRoot: parseCid(String(ifRoot)) })
  }
}

const QUESTIONS: Readonly<Record<string, Answer>> = {
  'GET node': (node) => ({
    ...{ id: node.id, name: node.name, version: node.version, api: 1, network: node.network },
    ...{ addresses: node.addresses(), home: node.home, usage: node.stored() }
  }),
  'GET peers': (node) => ({ peers: node.peers() }),
  'DELETE peers/:': (node, { params: [id] }) => node.forget(id as PeerId),
  'GET lending': (node) => node.lending(),
  'GET outlook': (node) => node.outlook(),
  'POST leases': (node, { body }) => node.renewLeases(body),
  'GET disks': (node) => ({ disks: node.disks.list() }),
  'POST disks': (node, { body: { path, capacity } }) =>
    node.disks.add({ path: String(path), capacity: capacity as number | undefined }),
  'POST disks/drain': (node, { body: { path, force } }) =>
    node.disks.drain(String(path), { force: force === true }),
  'GET refused': (node) => ({ cids: node.refused.list() }),
  'POST refused': (node, { body: { cids, undo } }) =>
    node.refused[undo === true ? 'remove' : 'add']((cids as string[]).map(parseCid)),
  'GET invite': (node) => ({ invite: node.invite() }),
  'POST invites': (node, { body }) => ({ invite: node.invite(body) }),
  'DELETE invites': (node, { query }) => node.revokeInvites({ force: query.has('force') }),
  'POST expulsions': (node, { body, query }) => node.expel(String(body.node), { force: query.has('force') }),
  'GET status': (node, asked) => node.status(losses(asked)),
  'GET status/:': (node, asked) =>
    node.statusOf(cid(asked.params), { ...losses(asked), ...signalOption(asked) }),
  'GET usage': (node, asked) => node.usage(signalOption(asked)),
  'GET gc': (node, asked) => node.gc(signalOption(asked)),
  'POST gc': (node, asked) => node.gc({ ...signalOption(asked), now: true }),
  'GET pins': async (node) => ({ pins: await node.pins(), all: true }),
  'POST pins/:': (node, asked) => node.pin(cid(asked.params), asked.body, signalOption(asked)),
  'DELETE pins/:': (node, { params, query }) => {
    const name = query.get('name')
    return node.unpin(cid(params), { all: query.has('all'), ...(name === null ? {} : { name }) })
  },
  'GET refs': async (node, { query }) => {
    const refs = await node.refs.list((query.get('owner') ?? undefined) as PeerId | undefined)
    return { refs: refs.filter(({ name }) => name === (query.get('name') ?? name)) }
  },
  'GET refs/:/:': async (node, { params, query }) => ({
    ref: await node.refs.get(ref(params), { latest: query.has('latest') })
  }),
  'POST refs/:/:': async (node, asked) => {
    const { owner, name } = ref(asked.params)
    const { car, ack, ...body } = asked.body as Json & Pick<BroughtBlocks, 'ack'>
    const blocks = typeof car === 'string' ? await blocksIn(fromHex(car)) : undefined
    const brought = blocks && { blocks, ...given({ ack }) }
    const to = String(owner) === 'self' ? node.id : owner
    return node.refs.set(name, refAsked({ ...asked, body }), to, { brought })
  },
  'POST refs/:/:/draft': (node, asked) => node.refs.draft({ ...refAsked(asked), ...ref(asked.params) }),
  'POST refs/:/:/propose': (node, { body }) => node.refs.propose(fromHex(String(body.record))),
  'GET mirrors': async (node) => ({ mirrors: await node.mirrors.list() }),
  'POST mirrors/:/:': (node, { params, body }) => node.mirrors.add(ref(params), body),
  'DELETE mirrors/:/:': (node, { params }) => node.mirrors.remove(ref(params)),
  'POST mirrors/:/:/promote': (node, { params, body }) => node.mirrors.promote(ref(params), body),
  'POST buckets': async (node, { body: { name, encrypt } }) => {
    const asked = given({ encrypt: encrypt as boolean | undefined })
    return { created: await node.buckets.create(String(name), asked) }
  },
  'POST buckets/:': async (node, { params: [written = ''], body }) => {
    const name = fromRefName(written)
    const { key, object, ifMatch, ifNoneMatch } = body as { [K in keyof Change]: Change[K] }
    if (key.startsWith(HIDDEN)) throw new CairnError('BAD_REQUEST', 'a key must not begin with U+0000')
    const unless = Object.entries({ ifMatch, ifNoneMatch }).filter(([, etag]) => etag !== undefined)
    const value = object && { ...object, cid: parseCid(`${object.cid}`), modifiedMs: Date.now() }
    const change: Change = { key, ...Object.fromEntries(unless), ...(value && { object: value }) }
    await node.buckets.change(name, [change]).catch(async (error) => {
      if (!CairnError.is(error, 'NOT_FOUND') || object === undefined) throw error
      await node.buckets.create(name)
      await node.buckets.change(name, [change])
    })
  },
  'POST buckets/:/root': (node, { params: [written = ''], body }) => {
    return node.buckets.replace(fromRefName(written), {
      id: String(body.id),
      ...given({ base: body.base as RefVersion | undefined, resent: body.resent === true }),
      ...given({ step: body.step as string | undefined }),
      ...treeIn(body)
    })
  },
  'POST buckets/:/encrypted': (node, { params: [written = ''], body }) =>
    node.buckets.changeEncrypted(fromRefName(written), Buffer.from(String(body.request), 'base64url')),
  'GET trash': async (node) => ({ entries: await node.buckets.trash.list() }),
  'DELETE trash/:': (node, { params: [id = ''] }) => node.buckets.trash.purge(id),
  'POST buckets/:/edits': (node, { params: [written = ''], body, signal }) =>
    node.buckets.trash.edit(fromRefName(written), body as Json & TrashEdit, given({ signal })),
  'POST buckets/:/trash': (node, { params: [written = ''], body }) =>
    node.buckets.trash.retain(fromRefName(written), {
      ...(body as Json & TrashUpdate & TrashStep),
      ...treeIn(body),
      action: 'delete'
    }),
  'POST buckets/:/trash/:/restore': (node, { params: [written = '', id = ''], body, signal }) =>
    node.buckets.trash.restore(fromRefName(written), id, { ...body, ...given({ signal }) }),
  'GET buckets/:/usage': (node, { params: [written = ''] }) => node.buckets.usage(fromRefName(written)),
  'POST buckets/:/settings': async (node, { params: [written = ''], body }) => {
    const quota = body.quota as BucketQuota | null
    const update = ({ quota: _, ...others }: BucketSettings) => (quota ? { ...others, quota } : others)
    return { settings: await node.buckets.updateSettings(fromRefName(written), update) }
  },
  'POST salvage': (node, asked) =>
    node.buckets.salvage(String(asked.body.name), { ...asked.body, ...signalOption(asked) }),
  'GET tokens': (node) => ({ tokens: node.access.tokens.list() }),
  'GET origins': (node) => ({ origins: node.access.origins.list() }),
  'POST uploads/:/blocks': async (node, asked) =>
    upload(node, asked).put(await asked.blocks(), putOptions(asked)),
  'POST uploads/:/keep': (node, asked) =>
    upload(node, asked).keep((asked.body.cids as string[]).map(parseCid), putOptions(asked)),
  'POST uploads/:/finish': (node, asked) => {
    const { root, digests, ...about } = asked.body as { root: string; digests?: string }
    const facts = about as { bytes: number; blocks: number; name?: string }
    const record = digests === undefined ? {} : { digests: parseCid(digests) }
    const { replicas } = putOptions(asked)
    return upload(node, asked).finish(parseCid(root), { ...facts, ...record, ...given({ replicas }) })
  },
  'POST uploads/:/end': (node, asked) => upload(node, asked).end()
}

const ANSWERS = Object.entries(QUESTIONS).map(([question, answer]) => {
  const [method, path = ''] = question.split(' ')
  return { method, path: path.split('/'), answer }
})
