/**
 * Access control that runs before every route: Host, Origin, token, local authority and content type. It
 * defends against web pages in the user's browser (DNS rebinding as in CVE-2018-5702, cross-site forms) and
 * against token guessing. The only state is the failure count, whose clock is injected.
 */
import type { IncomingMessage } from 'node:http'
import { COMPRESSED_CAR_TYPE } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import type { Match, Principal, Route } from '@cairn/node/routes'
import { createTokenCheck, tokenOf } from '../http/bearer-token.ts'
import { hostName, isAddress, LOOPBACK, schemeOf } from '../http/host.ts'
import {
  isFromLocalPage,
  LOCAL_PREFIX,
  type LocalKeys,
  localKeyOf,
  noLocalAuthority
} from '../http/local-authority.ts'
import { clientOf } from '../http/proxies.ts'
import { CONTENT_TYPES, mediaTypeOf } from '../http/streams.ts'
import { checkScope } from '../http/token-scopes.ts'

/** Types that a cross-site form or `fetch` can send without asking first (Fetch standard, 2.2.2). */
const FORM_TYPES = ['application/x-www-form-urlencoded', 'multipart/form-data', 'text/plain']

export interface GuardOptions {
  node: Pick<CairnNode, 'credentials' | 'access'>
  /** Whether reads by CID need no token. Names and listings always need one. */
  freeReads: boolean | 'unless-proxied'
  /** Origins of other pages that may use the API, as `https://example.org`. */
  origins: readonly string[]
  /** Host names accepted in addition to loopback names, without a port. */
  hosts: readonly string[]
  /** Whether every IP address is accepted as a host, as when the server listens on all of them. */
  anyAddress?: boolean
  /** Without them, nobody has local authority. */
  localKeys?: LocalKeys | undefined
}

export interface Guard {
  /** Host and Origin, for every request, known route or not. @throws FORBIDDEN */
  checkOrigin(req: IncomingMessage): void
  /**
   * Checks the token and content type for a route, and returns the principal if a token is required.
   * @throws UNAUTHORIZED, FORBIDDEN, BUSY, BAD_REQUEST, TOO_FEW_REPLICAS
   */
  authorize(req: IncomingMessage, match: Match): Promise<Principal | undefined>
}

export function createGuard(options: GuardOptions, nowMs: () => number): Guard {
  const hosts = new Set([...LOOPBACK, ...options.hosts.map((host) => host.toLowerCase())])
  const origins = new Set(options.origins)
  const { access } = options.node
  const checkToken = createTokenCheck(options.node, nowMs)
  const readsFreely = (req: IncomingMessage): boolean =>
    options.freeReads === 'unless-proxied' ? clientOf(req).address !== undefined : options.freeReads

  return {
    checkOrigin(req) {
      const { host, origin } = req.headers
      const name = hostName(host)
      if (name === undefined || !(hosts.has(name) || (options.anyAddress && isAddress(name)))) {
        throw new CairnError('FORBIDDEN', `this node does not answer to the host ${quoted(host)}`, {
          hint: 'use its IP address, or add the name to its `hostname` setting'
        })
      }
      if (origin === undefined || origins.has(origin) || access.origins.has(origin)) return
      // `null` (a sandboxed frame, a file) is foreign too
      if (origin.toLowerCase() === `${schemeOf(req)}://${host?.toLowerCase()}`) return
      throw new CairnError('FORBIDDEN', `pages of ${quoted(origin)} may not use this node`, {
        hint: 'if you trust that page, allow it: cairn origin add https://…'
      })
    },
    async authorize(req, match) {
      const { access, may: scopes } = match.route
      const needsToken = access === 'by-cid' ? !readsFreely(req) : access !== 'open'
      const principal = needsToken ? await checkToken(req) : undefined
      if (principal !== undefined) checkScope(principal, scopes, targetName(match))
      if (match.route.path.startsWith(LOCAL_PREFIX)) await checkLocalAuthority(req, options.localKeys)
      checkContentType(req.headers['content-type'], match.route)
      return principal
    }
  }
}

async function checkLocalAuthority(req: IncomingMessage, keys: LocalKeys | undefined): Promise<void> {
  if (isFromLocalPage(req) && (await keys?.isValid(localKeyOf(req), tokenOf(req) ?? ''))) return
  throw noLocalAuthority()
}

/** The name that a route reads or updates, in its stored form. File routes take the user-facing form. */
function targetName({ route, params: { name } }: Match): string | undefined {
  return name !== undefined && route.path.startsWith('/name/') ? toRefName(name) : name
}

function checkContentType(contentType: string | undefined, route: Route): void {
  if (route.method === 'GET' || route.body === 'file') return // a cross-site form cannot send the token
  const type = mediaTypeOf(contentType)
  if (route.body === 'none') {
    if (type === undefined || !FORM_TYPES.includes(type)) return
    throw new CairnError('BAD_REQUEST', 'this route takes no form', { hint: 'send no body' })
  }
  const wanted = CONTENT_TYPES[route.body]
  if (type === wanted || (route.body === 'car' && type === COMPRESSED_CAR_TYPE)) return
  throw new CairnError('BAD_REQUEST', `the content type must be ${wanted}, but is ${type ?? 'missing'}`, {
    hint: `send "content-type: ${wanted}"`
  })
}

/** A header's text for a message: short, and without control characters. */
function quoted(text: string | undefined): string {
  return text === undefined ? '(none)' : JSON.stringify(text.slice(0, 100))
}
