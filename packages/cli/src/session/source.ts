/** Resolves the argument of a read command: a name, a CID or a share link. */
import type { Client } from '@cairn/client'
import type { Session } from './session.ts'

export interface ResolvedSource {
  client: Client
  /** The name or CID with its path. */
  what: string
  /** The file name in the link, if any. */
  name: string | undefined
}

/** A link needs neither a local node nor a token. @throws CairnError BAD_REQUEST for an incomplete link */
export async function resolveSource(session: Session, text: string): Promise<ResolvedSource> {
  const link = /^\s*https?:/i.test(text) ? (await import('@cairn/client')).parseLink(text) : undefined
  if (link === undefined) return { client: await session.client(), what: text, name: undefined }
  const { cid, path } = link
  return { client: await session.client(link), what: [cid, ...path.slice(1)].join('/'), name: path.at(-1) }
}
