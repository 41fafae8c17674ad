/** In-process dispatch of client requests, with the same routes and JSON as the HTTP gateway. */
import { type BucketQuota, type BucketSettings, HIDDEN, parseCid, type TrashUpdate } from '@cairn/blocks'
import type { Call } from '@cairn/client/parts'
import { CairnError, fromHex, fromRefName, omitUndefined, type PeerId, type RefVersion } from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import type { BroughtBlocks, CairnNode, PutBlock, PutOptions, RefRequest } from '../api/node.ts'
import type { TrashEdit, TrashStep } from '../api/trash.ts'
import { toJson } from '../base/json.ts'
import { blocksIn } from '../blocks/small-car.ts'

type Node = Omit<CairnNode, 'client'>
type Json = Record<string, unknown>

interface RouteRequest {
  /** The path segments that match the route's `:` placeholders. */
  params: readonly string[]
  query: URLSearchParams
  body: Json
  /** The blocks of a CAR body. */
  blocks(): Promise<PutBlock[]>
  signal?: AbortSignal
}
type Answer = (node: Node, request: RouteRequest) => unknown

/** @throws CairnError from the node; BAD_REQUEST for routes that only a server has */
export async function inProcessRoutes(node: Node, call: Call): Promise<unknown> {
  const { pathname, searchParams: query } = new URL(call.path, 'http://node')
  const segments = pathname.split('/').slice(2).map(decodeURIComponent)
  const found = ANSWERS.find(({ method, path }) => {
    const fits =
      path.length === segments.length &&
      path.every((segment, i) => segment === ':' || segment === segments[i])
    return method === (call.method ?? 'GET') && fits
  })
  if (found === undefined) {
    throw new CairnError('BAD_REQUEST', `${segments.join('/')} is not available on an in-process node`, {
      hint: 'serve the node with serveNode, and connect with createClient({ url })'
    })
  }
  const { body = '{}', signal } = call
  const result = await found.answer(node, {
    params: segments.filter((_, i) => found.path[i] === ':'),
    query,
    body: typeof body === 'string' ? (JSON.parse(body) as Json) : {},
    // copied, because the caller reuses the buffer while replication may still be in progress
    blocks: () => blocksIn(new Uint8Array(body as Uint8Array)),
    ...(signal === undefined ? {} : { signal })
  })
  return JSON.parse(toJson(result ?? {}))
}

const ref = ([owner, name]: readonly string[]) => ({ owner: owner as PeerId, name: name as string })
const cid = ([text = '']: readonly string[]) => parseCid(text)
const upload = (node: Node, { params: [id = ''] }: RouteRequest) => node.upload(id)
const treeIn = ({ before, root, nodes, files }: Json) => ({
  before: before === undefined ? undefined : parseCid(String(before)),
  root: parseCid(String(root)),
  nodes: (nodes as string[]).map((text) => new Uint8Array(Buffer.from(text, 'base64url'))),
  files: (files as string[]).map(parseCid)
})
const signalOption = ({ signal }: RouteRequest) => (signal === undefined ? {} : { signal })

function losses({ query }: RouteRequest): { without?: string[]; replicas?: number } {
  const replicas = query.has('replicas') ? Number(query.get('replicas')) : undefined
  return omitUndefined({ without: query.has('without') ? query.getAll('without') : undefined, replicas })
}

function putOptions({ query, signal }: RouteRequest): PutOptions {
  const request = Object.fromEntries(query) as Pick<PutOptions, 'ack'> & { replicas?: string }
  const replicas = request.replicas === undefined ? undefined : Number(request.replicas)
  return omitUndefined({ ack: request.ack, replicas, receipts: query.has('receipts'), signal })
}

function refRequest({ body: { root, ifRoot, ...rest } }: RouteRequest): RefRequest {
  return {
    ...rest,
    root: root === null ? undefined : root === 'same' ? root : parseCid(String(root)),
    ...(ifRoot === undefined ? {} : { ifRoot: parseCid(String(ifRoot)) })
  }
}

const ROUTES: Readonly<Record<string, Answer>> = {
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
  'GET status': (node, request) => node.status(losses(request)),
  'GET status/:': (node, request) =>
    node.statusOf(cid(request.params), { ...losses(request), ...signalOption(request) }),
  'GET usage': (node, request) => node.usage(signalOption(request)),
  'GET gc': (node, request) => node.gc(signalOption(request)),
  'POST gc': (node, request) => node.gc({ ...signalOption(request), now: true }),
  'GET pins': async (node) => ({ pins: await node.pins(), all: true }),
  'POST pins/:': (node, request) => node.pin(cid(request.params), request.body, signalOption(request)),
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
  'POST refs/:/:': async (node, request) => {
    const { owner, name } = ref(request.params)
    const { car, ack, ...body } = request.body as Json & Pick<BroughtBlocks, 'ack'>
    const blocks = typeof car === 'string' ? await blocksIn(fromHex(car)) : undefined
    const brought = blocks && { blocks, ...omitUndefined({ ack }) }
    const to = String(owner) === 'self' ? node.id : owner
    return node.refs.set(name, refRequest({ ...request, body }), to, { brought })
  },
  'POST refs/:/:/draft': (node, request) =>
    node.refs.draft({ ...refRequest(request), ...ref(request.params) }),
  'POST refs/:/:/propose': (node, { body }) => node.refs.propose(fromHex(String(body.record))),
  'GET mirrors': async (node) => ({ mirrors: await node.mirrors.list() }),
  'POST mirrors/:/:': (node, { params, body }) => node.mirrors.add(ref(params), body),
  'DELETE mirrors/:/:': (node, { params }) => node.mirrors.remove(ref(params)),
  'POST mirrors/:/:/promote': (node, { params, body }) => node.mirrors.promote(ref(params), body),
  'POST buckets': async (node, { body: { name, encrypt } }) => {
    const request = omitUndefined({ encrypt: encrypt as boolean | undefined })
    return { created: await node.buckets.create(String(name), request) }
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
      ...omitUndefined({ base: body.base as RefVersion | undefined, resent: body.resent === true }),
      ...omitUndefined({ step: body.step as string | undefined }),
      ...treeIn(body)
    })
  },
  'POST buckets/:/encrypted': (node, { params: [written = ''], body }) =>
    node.buckets.changeEncrypted(fromRefName(written), Buffer.from(String(body.request), 'base64url')),
  'GET trash': async (node) => ({ entries: await node.buckets.trash.list() }),
  'DELETE trash/:': (node, { params: [id = ''] }) => node.buckets.trash.purge(id),
  'POST buckets/:/edits': (node, { params: [written = ''], body, signal }) =>
    node.buckets.trash.edit(fromRefName(written), body as Json & TrashEdit, omitUndefined({ signal })),
  'POST buckets/:/trash': (node, { params: [written = ''], body }) =>
    node.buckets.trash.retain(fromRefName(written), {
      ...(body as Json & TrashUpdate & TrashStep),
      ...treeIn(body),
      action: 'delete'
    }),
  'POST buckets/:/trash/:/restore': (node, { params: [written = '', id = ''], body, signal }) =>
    node.buckets.trash.restore(fromRefName(written), id, { ...body, ...omitUndefined({ signal }) }),
  'GET buckets/:/usage': (node, { params: [written = ''] }) => node.buckets.usage(fromRefName(written)),
  'POST buckets/:/settings': async (node, { params: [written = ''], body }) => {
    const quota = body.quota as BucketQuota | null
    const update = ({ quota: _, ...others }: BucketSettings) => (quota ? { ...others, quota } : others)
    return { settings: await node.buckets.updateSettings(fromRefName(written), update) }
  },
  'POST salvage': (node, request) =>
    node.buckets.salvage(String(request.body.name), { ...request.body, ...signalOption(request) }),
  'GET tokens': (node) => ({ tokens: node.access.tokens.list() }),
  'GET origins': (node) => ({ origins: node.access.origins.list() }),
  'POST uploads/:/blocks': async (node, request) =>
    upload(node, request).put(await request.blocks(), putOptions(request)),
  'POST uploads/:/keep': (node, request) =>
    upload(node, request).keep((request.body.cids as string[]).map(parseCid), putOptions(request)),
  'POST uploads/:/finish': (node, request) => {
    const { root, digests, ...details } = request.body as { root: string; digests?: string }
    const pinDetails = details as { bytes: number; blocks: number; name?: string }
    const record = digests === undefined ? {} : { digests: parseCid(digests) }
    const { replicas } = putOptions(request)
    return upload(node, request).finish(parseCid(root), {
      ...pinDetails,
      ...record,
      ...omitUndefined({ replicas })
    })
  },
  'POST uploads/:/end': (node, request) => upload(node, request).end()
}

const ANSWERS = Object.entries(ROUTES).map(([route, answer]) => {
  const [method, path = ''] = route.split(' ')
  return { method, path: path.split('/'), answer }
})
