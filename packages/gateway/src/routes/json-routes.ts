/**
 * Implementations of the routes that respond with one JSON value. The guard has already authorized the
 * request.
 */

import { parseCid } from '@cairn/blocks'
import { CairnError, fromRefName, given, type PeerId } from '@cairn/core'
import type { CairnNode, RefRecordView } from '@cairn/node'
import type { Work } from '../http/heartbeat.ts'
import { originOf } from '../http/host.ts'
import { createReadiness } from '../http/readiness.ts'
import {
  check,
  DISK_BODY_BYTES_MAX,
  KEEP_BODY_BYTES_MAX,
  parseFinishQuery,
  parseFinishRequest,
  parseKeepRequest,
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
    'sign-in': async (asked) => {
      signIns.use(check(ACCESS_SCHEMAS.signIn, await asked.json()).code)
      return { token: node.token }
    },
    'link-content': (asked) => links.add(cidIn(asked), given(queryOf(LINK_QUERY, asked.query)))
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
    'renew-leases': async (asked) => node.renewLeases(check(SCHEMAS.leases, await asked.json())),
    disks: () => ({ disks: node.disks.list() }),
    'add-disk': async (asked) =>
      node.disks.add(check(SCHEMAS.addDisk, await asked.json(DISK_BODY_BYTES_MAX))),
    'drain-disk': async (asked) => {
      const { path, force } = check(SCHEMAS.drainDisk, await asked.json(DISK_BODY_BYTES_MAX))
      return node.disks.drain(path, { force })
    },
    refused: () => ({ cids: node.refused.list() }),
    refuse: async (asked) => {
      const { cids, undo } = check(SCHEMAS.refuse, await asked.json(KEEP_BODY_BYTES_MAX))
      await node.refused[undo === true ? 'remove' : 'add'](cids.map(parseCid))
      return {}
    },
    invite: () => ({ invite: node.invite() }),
    'limited-invite': async (asked) => ({
      invite: node.invite(check(SCHEMAS.invite, await asked.json()))
    }),
    'revoke-invites': ({ query }) => node.revokeInvites({ force: query.has('force') }),
    expel: async (asked) =>
      node.expel(check(SCHEMAS.expel, await asked.json()).node, { force: asked.query.has('force') })
  } satisfies Partial<JsonAnswers>
}

function dataRoutes(node: CairnNode) {
  return {
    status: (asked) => node.status(parseLossesQuery(asked.query)),
    'status-of': (asked) =>
      node.statusOf(cidIn(asked), {
        ...workOptions(asked),
        ...parseLossesQuery(asked.query),
        ...queryOf(SCHEMAS.replicas, asked.query),
        ...parsePrefixQuery(asked.query)
      }),
    // In a private network every node lists the same pins, so the client need not ask another.
    pins: async () => ({ pins: await node.pins(), all: !node.network.open }),
    pin: async (asked) =>
      node.pin(cidIn(asked), check(REF_SCHEMAS.pin, await asked.json()), workOptions(asked)),
    unpin: async (asked) => {
      const { all, ...named } = queryOf(QUERIES.unpin, asked.query)
      await node.unpin(cidIn(asked), { ...named, all: all !== undefined }, workOptions(asked))
      return {}
    },
    usage: (asked) => node.usage(workOptions(asked)),
    garbage: (asked) => node.gc(workOptions(asked)),
    collect: (asked) => node.gc({ ...workOptions(asked), now: true })
  } satisfies Partial<JsonAnswers>
}

function nameRoutes(node: CairnNode) {
  return {
    refs: async (asked) => {
      const { owner, name, metadataKey, deltas } = queryOf(QUERIES.refs, asked.query)
      const refs = await node.refs.list(owner === undefined ? undefined : parseOwner(owner, node.id))
      const wanted = refs.filter(
        (ref) => ref.name === (name ?? ref.name) && (metadataKey === undefined || metadataKey in ref.metadata)
      )
      return { self: node.id, refs: deltas === '1' ? wanted : await foldedRefs(node, wanted) }
    },
    ref: async (asked) => {
      const { latest, deltas } = queryOf(QUERIES.ref, asked.query)
      const found = await node.refs.get(nameIn(asked, node), { latest: latest === '1' })
      return found === undefined ? {} : { ref: deltas === '1' ? found : await node.buckets.folded(found) }
    },
    'set-ref': async (asked) => {
      const { owner, name } = nameIn(asked, node)
      const { asked: update, brought } = await parseSetRef(await asked.json(SET_BODY_BYTES_MAX))
      const restricted = asked.holder?.may.includes('all') !== true
      return node.refs.set(name, update, owner, { ...workOptions(asked), brought, restricted })
    },
    'draft-ref': async (asked) =>
      node.refs.draft({ ...parseRefUpdate(await asked.json()), ...nameIn(asked, node) }),
    'propose-ref': async (asked) => {
      const record = parseProposedRecord(await asked.json(PROPOSE_BODY_BYTES_MAX))
      return node.refs.propose(record, asked.params.name, workOptions(asked))
    },
    'add-bucket': async (asked) => {
      const { name, encrypt } = check(OBJECT_SCHEMAS.bucket, await asked.json())
      checkOpen(name)
      return { created: await node.buckets.create(name, given({ encrypt })) }
    },
    'change-object': async (asked) => {
      await changeNamed(node, asked.params.name ?? '', parseObjectChange(await asked.json(), Date.now()))
      return {}
    },
    'change-encrypted-object': async (asked) => {
      const name = asked.params.name ?? ''
      checkOpen(name)
      const { request } = check(OBJECT_SCHEMAS.encrypted, await asked.json())
      await node.buckets.changeEncrypted(fromRefName(name), Buffer.from(request, 'base64url'))
      return {}
    },
    'replace-bucket': async (asked) => {
      const name = asked.params.name ?? ''
      checkOpen(name)
      await node.buckets.replace(
        fromRefName(name),
        parseBucketChange(await asked.json(CHANGED_BODY_BYTES_MAX))
      )
      return {}
    },
    mirrors: async () => ({ mirrors: await node.mirrors.list() }),
    'add-mirror': async (asked) =>
      node.mirrors.add(nameIn(asked, node), check(REF_SCHEMAS.mirror, await asked.json())),
    'promote-mirror': async (asked) =>
      node.mirrors.promote(nameIn(asked, node), parsePromotion(await asked.json(), node.id)),
    'remove-mirror': async (asked) => {
      await node.mirrors.remove(nameIn(asked, node))
      return {}
    }
  } satisfies Partial<JsonAnswers>
}

function uploadRoutes(node: CairnNode) {
  const upload = ({ params }: JsonRequest) => node.upload(parseUploadId(params.id))
  return {
    keep: async (asked) => {
      const cids = parseKeepRequest(await asked.json(KEEP_BODY_BYTES_MAX))
      return upload(asked).keep(cids, { ...parsePutQuery(asked.query), ...workOptions(asked) })
    },
    finish: async (asked) => {
      const { root, about } = parseFinishRequest(await asked.json())
      return upload(asked).finish(root, { ...about, ...parseFinishQuery(asked.query) })
    },
    end: async (asked) => {
      await upload(asked).end()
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
    'add-token': async (asked) => tokens.add(parseTokenRequest(await asked.json())),
    'remove-token': async ({ params: { id = '' } }) => {
      if (await tokens.remove(id)) return {}
      throw new CairnError('NOT_FOUND', `this node has no token ${id}`, { hint: 'cairn token ls lists them' })
    },
    origins: () => ({ origins: origins.list() }),
    'add-origin': async (asked) => {
      const origin = originOf(check(ACCESS_SCHEMAS.origin, await asked.json()).origin)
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
