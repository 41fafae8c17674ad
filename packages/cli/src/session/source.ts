/** What a command reads: something by its name or CID, or what a link leads to. */
import type { Client } from '@cairn/client'
import type { Session } from './session.ts'

export interface ResolvedSource {
  client: Client
  /** What is read, as every command takes it. */
  what: string
  /** What it is called, if the link says so. */
  name: string | undefined
}

/** A link needs neither a node here nor a token. @throws CairnError BAD_REQUEST for a part of a link */
export async function resolveSource(session: Session, text: string): Promise<ResolvedSource> {
  const link = /^\s*https?:/i.test(text) ? (await import('@cairn/client')).parseLink(text) : undefined
  if (link === undefined) return { client: await session.client(), what: text, name: undefined }
  const { cid, path } = link
  return { client: await session.client(link), what: [cid, ...path.slice(1)].join('/'), name: path.at(-1) }
}
