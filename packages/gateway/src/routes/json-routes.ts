/**
 * Implementations of the routes that respond with one JSON value. The guard has already authorized the
 * request.
 */

import { parseCid } from '@cairn/blocks'
import { CairnError, fromRefName, omitUndefined, type PeerId } from '@cairn/core'
import type { CairnNode, RefRecordView } from '@cairn/node'
import type { Work } from '../http/heartbeat.ts'
import { originOf } from '../http/host.ts'
import { createReadiness } from '../http/readiness.ts'
import {
  CLAIM_BODY_BYTES_MAX,
  check,
  DISK_BODY_BYTES_MAX,
  parseClaimRequest,
  parseFinishQuery,
  parseFinishRequest,
  parseLossesQuery,
  parsePrefixQuery,
  parsePutQuery,
  parseUploadId,
  queryOf,
  SCHEMAS
} from '../http/schemas.ts'
import { ACCESS_SCHEMAS, parseTokenRequest } from '../http/schemas-access.ts'
import {
  CHANGED_BODY_BYTES_MAX,
  OBJECT_SCHEMAS,
  parseBucketChange,
  parseObjectChange
} from '../http/schemas-buckets.ts'
import { QUERIES } from '../http/schemas-query.ts'
import {
  PROPOSE_BODY_BYTES_MAX,
  parseOwner,
  parsePromotion,
  parseProposedRecord,
  parseRefUpdate,
  parseSetRef,
  REF_SCHEMAS,
  SET_BODY_BYTES_MAX
} from '../http/schemas-refs.ts'
import { pathToSignIn, type SignIns } from '../http/sign-in-codes.ts'
import type { Principal } from '../http/token-scopes.ts'
import { keyRingOf } from '../s3/access-keys.ts'
import { changeNamed, checkOpen } from '../web/names.ts'
import { bucketSettingsRoutes } from './bucket-settings.ts'
import { consoleRoutes } from './console.ts'
import type { History } from './history.ts'
import { salvageRoute } from './salvage.ts'
import { type ContentLinks, LINK_QUERY } from './signed-links.ts'
import type { JsonRouteName } from './table.ts'
import { trashRoutes } from './trash.ts'

/** The API's version; a client refuses another. */
export const API_VERSION = 1

export interface JsonRequest extends Work {
  /** Values of the route's `:name` parameters. */
  params: Record<string, string>
  query: URLSearchParams
  /** The token's principal, if the route needs a token. */
  holder?: Principal | undefined
  /** The body as JSON. It must be small unless a limit is given. @throws TOO_LARGE, BAD_REQUEST */
  json(bytesMax?: number): Promise<unknown>
}
export type JsonAnswers = Record<JsonRouteName, (asking: JsonRequest) => Promise<object> | object>

/** Issuers of credentials that work without a token. */
export interface CredentialIssuers {
  signIns: SignIns
  links: ContentLinks
}

export function jsonAnswers(
  node: CairnNode,
  { signIns, links }: CredentialIssuers,
  history: History
): JsonAnswers {
  return {
    ...nodeRoutes(node),
    ...dataRoutes(node),
    ...nameRoutes(node),
    salvage: (request) => salvageRoute(node.buckets, request),
    ...bucketSettingsRoutes(node.buckets),
    ...trashRoutes(node),
    ...uploadRoutes(node),
    ...accessRoutes(node),
    ...consoleRoutes(node, history),
    'add-sign-in': () => ({ path: pathToSignIn(signIns) }),
    'sign-in': async (request) => {
      signIns.use(check(ACCESS_SCHEMAS.signIn, await request.json()).code)
      return { token: node.token }
    },
    'link-content': (request) => links.add(cidIn(request), omitUndefined(queryOf(LINK_QUERY, request.query)))
  }
}

const cidIn = ({ params }: JsonRequest) => parseCid(params.cid ?? '')
const workOptions = ({ signal, onProgress }: JsonRequest): Work => ({ signal, onProgress })
const nameIn = ({ params }: JsonRequest, { id }: CairnNode) => {
  return { owner: parseOwner(params.owner, id), name: params.name ?? '' }
}

function nodeRoutes(node: CairnNode) {
  const ready = createReadiness(node)
  return {
    hint: () => ({
      cairn: node.version,
      name: node.name,
      api: '/v1/node',
      docs: '/v1/docs',
      hint: 'this is the HTTP API of a Cairn node; `cairn status` shows its health'
    }),
    healthz: () => ({ ok: true }),
    readyz: () => ready().then(() => ({ ok: true })),
    // Loaded on demand, to keep the schemas out of startup.
    openapi: async () => (await import('./openapi.ts')).describeApi(node.version),
    // Every client requests this first, so it must not contact other nodes.
    node: () => ({
      id: node.id,
      name: node.name,
      version: node.version,
      api: API_VERSION,
      network: node.network,
      addresses: node.addresses(),
      home: node.home,
      usage: node.stored()
    }),
    peers: () => ({ peers: node.peers() }),
    'forget-peer': async ({ params: { id } }) => {
      await node.forget(id as PeerId)
      return {}
    },
    lending: () => node.lending(),
    outlook: () => node.outlook(),
    'renew-leases': async (request) => node.renewLeases(check(SCHEMAS.leases, await request.json())),
    disks: () => ({ disks: node.disks.list() }),
    'add-disk': async (request) =>
      node.disks.add(check(SCHEMAS.addDisk, await request.json(DISK_BODY_BYTES_MAX))),
    'drain-disk': async (request) => {
      const { path, force } = check(SCHEMAS.drainDisk, await request.json(DISK_BODY_BYTES_MAX))
      return node.disks.drain(path, { force })
    },
    refused: () => ({ cids: node.refused.list() }),
    refuse: async (request) => {
      const { cids, undo } = check(SCHEMAS.refuse, await request.json(CLAIM_BODY_BYTES_MAX))
      await node.refused[undo === true ? 'remove' : 'add'](cids.map(parseCid))
      return {}
    },
    invite: () => ({ invite: node.invite() }),
    'limited-invite': async (request) => ({
      invite: node.invite(check(SCHEMAS.invite, await request.json()))
    }),
    'revoke-invites': ({ query }) => node.revokeInvites({ force: query.has('force') }),
    expel: async (request) =>
      node.expel(check(SCHEMAS.expel, await request.json()).node, { force: request.query.has('force') })
  } satisfies Partial<JsonAnswers>
}

function dataRoutes(node: CairnNode) {
  return {
    status: (request) => node.status(parseLossesQuery(request.query)),
    'status-of': (request) =>
      node.statusOf(cidIn(request), {
        ...workOptions(request),
        ...parseLossesQuery(request.query),
        ...queryOf(SCHEMAS.replicas, request.query),
        ...parsePrefixQuery(request.query)
      }),
    // In a private network every node lists the same pins, so the client need not ask another.
    pins: async () => ({ pins: await node.pins(), all: !node.network.open }),
    pin: async (request) =>
      node.pin(cidIn(request), check(REF_SCHEMAS.pin, await request.json()), workOptions(request)),
    unpin: async (request) => {
      const { all, ...named } = queryOf(QUERIES.unpin, request.query)
      await node.unpin(cidIn(request), { ...named, all: all !== undefined }, workOptions(request))
      return {}
    },
    usage: (request) => node.usage(workOptions(request)),
    garbage: (request) => node.gc(workOptions(request)),
    collect: (request) => node.gc({ ...workOptions(request), now: true })
  } satisfies Partial<JsonAnswers>
}

function nameRoutes(node: CairnNode) {
  return {
    refs: async (request) => {
      const { owner, name, metadataKey, deltas } = queryOf(QUERIES.refs, request.query)
      const refs = await node.refs.list(owner === undefined ? undefined : parseOwner(owner, node.id))
      const wanted = refs.filter(
        (ref) => ref.name === (name ?? ref.name) && (metadataKey === undefined || metadataKey in ref.metadata)
      )
      return { self: node.id, refs: deltas === '1' ? wanted : await foldedRefs(node, wanted) }
    },
    ref: async (request) => {
      const { latest, deltas } = queryOf(QUERIES.ref, request.query)
      const found = await node.refs.get(nameIn(request, node), { latest: latest === '1' })
      return found === undefined ? {} : { ref: deltas === '1' ? found : await node.buckets.folded(found) }
    },
    'set-ref': async (request) => {
      const { owner, name } = nameIn(request, node)
      const { request: update, brought } = await parseSetRef(await request.json(SET_BODY_BYTES_MAX))
      const restricted = request.holder?.may.includes('all') !== true
      return node.refs.set(name, update, owner, { ...workOptions(request), brought, restricted })
    },
    'draft-ref': async (request) =>
      node.refs.draft({ ...parseRefUpdate(await request.json()), ...nameIn(request, node) }),
    'propose-ref': async (request) => {
      const record = parseProposedRecord(await request.json(PROPOSE_BODY_BYTES_MAX))
      return node.refs.propose(record, request.params.name, workOptions(request))
    },
    'add-bucket': async (request) => {
      const { name, encrypt } = check(OBJECT_SCHEMAS.bucket, await request.json())
      checkOpen(name)
      return { created: await node.buckets.create(name, omitUndefined({ encrypt })) }
    },
    'change-object': async (request) => {
      await changeNamed(node, request.params.name ?? '', parseObjectChange(await request.json(), Date.now()))
      return {}
    },
    'change-encrypted-object': async (call) => {
      const name = call.params.name ?? ''
      checkOpen(name)
      const { request } = check(OBJECT_SCHEMAS.encrypted, await call.json())
      await node.buckets.changeEncrypted(fromRefName(name), Buffer.from(request, 'base64url'))
      return {}
    },
    'replace-bucket': async (request) => {
      const name = request.params.name ?? ''
      checkOpen(name)
      await node.buckets.replace(
        fromRefName(name),
        parseBucketChange(await request.json(CHANGED_BODY_BYTES_MAX))
      )
      return {}
    },
    mirrors: async () => ({ mirrors: await node.mirrors.list() }),
    'add-mirror': async (request) =>
      node.mirrors.add(nameIn(request, node), check(REF_SCHEMAS.mirror, await request.json())),
    'promote-mirror': async (request) =>
      node.mirrors.promote(nameIn(request, node), parsePromotion(await request.json(), node.id)),
    'remove-mirror': async (request) => {
      await node.mirrors.remove(nameIn(request, node))
      return {}
    }
  } satisfies Partial<JsonAnswers>
}

function uploadRoutes(node: CairnNode) {
  const upload = ({ params }: JsonRequest) => node.upload(parseUploadId(params.id))
  return {
    keep: async (request) => {
      const cids = parseClaimRequest(await request.json(CLAIM_BODY_BYTES_MAX))
      return upload(request).keep(cids, { ...parsePutQuery(request.query), ...workOptions(request) })
    },
    finish: async (request) => {
      const { root, details } = parseFinishRequest(await request.json())
      return upload(request).finish(root, { ...details, ...parseFinishQuery(request.query) })
    },
    end: async (request) => {
      await upload(request).end()
      return {}
    }
  } satisfies Partial<JsonAnswers>
}

/** S3 keys, tokens and allowed origins. */
function accessRoutes(node: CairnNode) {
  const keyRing = keyRingOf(node)
  const { tokens, origins } = node.access
  return {
    's3-keys': async () => ({ keys: await keyRing.list() }),
    'add-s3-key': async (request) => {
      const { makePrivate, ...options } = check(SCHEMAS.s3Key, await request.json())
      return makePrivate === undefined ? keyRing.add(options) : keyRing.makePrivate(makePrivate)
    },
    'remove-s3-key': async ({ params: { id = '' } }) => {
      if (await keyRing.remove(id)) return {}
      throw new CairnError('NOT_FOUND', `there is no S3 key ${id}`, { hint: 'cairn s3 keys ls lists them' })
    },
    token: ({ holder }) => holder ?? {},
    tokens: () => ({ tokens: tokens.list() }),
    'add-token': async (request) => tokens.add(parseTokenRequest(await request.json())),
    'remove-token': async ({ params: { id = '' } }) => {
      if (await tokens.remove(id)) return {}
      throw new CairnError('NOT_FOUND', `this node has no token ${id}`, { hint: 'cairn token ls lists them' })
    },
    origins: () => ({ origins: origins.list() }),
    'add-origin': async (request) => {
      const origin = originOf(check(ACCESS_SCHEMAS.origin, await request.json()).origin)
      await origins.add(origin)
      return { origin }
    },
    'remove-origin': async ({ params }) => {
      const origin = originOf(params.origin ?? '')
      if (await origins.remove(origin)) return { origin }
      throw new CairnError('NOT_FOUND', `${origin} was not added with this command`, {
        hint: 'cairn origin ls lists the added origins; others come from cairn.toml or --origin'
      })
    }
  } satisfies Partial<JsonAnswers>
}

/** A listing needs no quorum, so a bucket that cannot be folded now is listed with its delta. */
async function foldedRefs({ buckets }: CairnNode, refs: readonly RefRecordView[]): Promise<RefRecordView[]> {
  const folded: RefRecordView[] = []
  for (const ref of refs) {
    try {
      folded.push(await buckets.folded(ref))
    } catch (error) {
      if (!CairnError.is(error)) throw error
      folded.push(ref)
    }
  }
  return folded
}
