/** Resolves the argument of a read command: a name, a CID or a share link. */
import { unescape as unescapeUrl } from 'node:querystring'
import type { Client } from '@cairn/client'
import type { Context } from '../api/context.ts'

export interface ResolvedSource {
  client: Client
  /** The name or CID with its path. */
  what: string
  /** The file name in the link, if any. */
  name: string | undefined
}

/** A link to unencrypted content. The fragment is the folder that its page was showing. */
const PLAIN_LINK = /^\s*(https?:\/\/[^/]+)\/open\/(\w+)\/([^?#\s]+)(?:\?[^#]*)?(?:#(\/\S*))?\s*$/i

/** A link needs neither a local node nor a token. @throws CairnError BAD_REQUEST for an incomplete link */
export async function resolveSource(context: Context, text: string): Promise<ResolvedSource> {
  const [, server, root, inUrl, inFragment = ''] = PLAIN_LINK.exec(text) ?? []
  if (server !== undefined) {
    const names = `${inUrl}${inFragment}`
      .split('/')
      .filter(Boolean)
      .map((name) => unescapeUrl(name))
    return { client: await context.client({ server }), what: [root, ...names].join('/'), name: names.at(-1) }
  }
  const link = /^\s*https?:/i.test(text) ? (await import('@cairn/client')).parseLink(text) : undefined
  if (link === undefined) return { client: await context.client(), what: text, name: undefined }
  const { cid, path } = link
  return { client: await context.client(link), what: [cid, ...path.slice(1)].join('/'), name: path.at(-1) }
}
