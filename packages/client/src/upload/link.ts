/** Share links: URLs that open a file or folder without a token, at a node that the recipient can reach. */
import {
  CairnError,
  chooseLinkServer,
  type LinkServerChoice,
  type LinkServers,
  linkServerAdvice,
  omitUndefined
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { locate } from '../download/get.ts'
import { linkText } from '../encryption/link.ts'
import { toText } from '../nodes/json.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import type { PutDependencies } from './importer.ts'
import { pinLink } from './link-pin.ts'
import { objectHeaders, plainLinkBlocks } from './plain-link.ts'
import { share } from './share.ts'

export interface LinkOptions extends Signalled {
  /** Lifetime of the link, ms. Default: seven days. */
  lifetimeMs?: number | undefined
  /** The URL of the link server to name, such as `https://links.example`. By default one is chosen. */
  server?: string | undefined
  /** The pin is called `link to TITLE`, and the recipient sees the last segment. Default: the target. */
  title?: string | undefined
}

export interface CreatedLink {
  url: string
  untilMs: number
  /** Removing the pin of this CID revokes the link. Absent if the token could not store a pin. */
  cid?: CID
  /** Says what to start if outsiders cannot open the link, and whom its maker has to trust. */
  warning?: string
}

const isHttp = (url: string): boolean => /^https?:\/\/./i.test(url) && URL.canParse(url)

/**
 * @param target as the caller gave it
 * @param located its CID or `CID/path`
 * @throws CairnError BAD_REQUEST, WRONG_SECRET
 */
export async function link(
  deps: PutDependencies,
  { target, located }: { target: CID | string; located: CID | string },
  options: LinkOptions
): Promise<CreatedLink> {
  const { lifetimeMs, title = `${target}`, signal } = options
  const { reader } = deps
  const hasKey = (await reader.plaintextCid(located, signal)) !== undefined
  const choice = await serverFor(deps, hasKey, options).catch((error: unknown) => {
    // A token that may only read.
    const cannotPin = CairnError.is(error, 'UNAUTHORIZED') || CairnError.is(error, 'FORBIDDEN')
    if (hasKey || !cannotPin) throw error
  })
  if (choice === undefined) return await signedLink(deps, located, options)
  const { url: server, warning } = choice
  const path = title.split('/').filter((segment) => segment !== '')
  const label = `link to ${path.join('/')}`
  const name = (path.at(-1) ?? '')
    .toWellFormed()
    .replaceAll('\0', '')
    .replace(/^\.{0,2}$/, 'shared')
  if (hasKey) {
    const { cid, secret, endsMs } = await share(
      deps,
      located,
      omitUndefined({ name: label, lifetimeMs, signal })
    )
    const url = linkText({ server, cid: `${cid}`, secret, path: [name] })
    return { url, untilMs: endsMs, cid, ...omitUndefined({ warning }) }
  }
  const content = { name, cid: await locate(reader.fetchBlock, located, signal) }
  const getBlock = (block: CID) => reader.fetchBlock(block, { signal })
  const headers = await objectHeaders(located, getBlock)
  const { cid, untilMs } = await pinLink(deps, { name: label, hide: false, lifetimeMs, signal }, (terms) =>
    plainLinkBlocks(content, { ...terms, headers }, getBlock)
  )
  return {
    url: `${server}/open/${cid}/${encodeURIComponent(name)}`,
    untilMs,
    cid,
    ...omitUndefined({ warning })
  }
}

async function serverFor(
  { nodes }: PutDependencies,
  hasKey: boolean,
  { server, signal }: LinkOptions
): Promise<LinkServerChoice> {
  if (server !== undefined) {
    if (isHttp(server)) {
      const { origin, href } = new URL(server)
      if (href === `${origin}/`) return { url: origin, warning: undefined }
      // The page of a link loads its parts from the root.
      throw new CairnError('BAD_REQUEST', 'the URL of a link server can have only a host and a port', {
        hint: `write it as ${origin}, or give the link server a host name of its own`
      })
    }
    throw new CairnError('BAD_REQUEST', `${JSON.stringify(server)} is not the URL of a link server`, {
      hint: 'write it as https://links.example or http://192.0.2.1:7491'
    })
  }
  const found = (await nodes.anyJson({ path: '/v1/link-servers', signal })) as LinkServers
  const { url } = nodes.ranked()[0] as NodeAt // the name of an embedded node is no URL
  const choice = chooseLinkServer(found, { fallback: isHttp(url) ? url : undefined, hasKey })
  if (choice !== undefined) return choice
  throw new CairnError('BAD_REQUEST', `no link was created. ${linkServerAdvice(found)}`, {
    hint: 'or serve this node with serveNode, and pass its URL as { server }'
  })
}

/** A URL that the first node signs and serves, like a presigned URL of S3. Nothing is stored. */
async function signedLink(
  { nodes, reader }: PutDependencies,
  located: CID | string,
  { lifetimeMs, signal }: LinkOptions
): Promise<CreatedLink> {
  const { first } = nodes
  const query = lifetimeMs === undefined ? '' : `?lifetimeMs=${lifetimeMs}`
  const path = `/v1/content/${await reader.stored(located, signal)}${query}`
  const reply = await nodes.json(first, { method: 'POST', path, signal })
  return { url: first.url + toText(reply, 'path'), untilMs: (reply as { untilMs: number }).untilMs }
}
