/** Client-side decryption of a share link. The key is in the URL fragment, so the node never sees it. */
import { type Client, createClient, parseLink } from '@cairn/client'

/** Limit on files listed. Larger folders need `cairn get`. */
const LISTED_MAX = 1_000
/** Size of the parts of an assembled file, bytes. A browser may move such parts to disk. */
const PART_BYTES = 32 * 1024 * 1024

type Cid = Parameters<Client['locate']>[0]

export interface SharedFile {
  /** The path below the shared root, or the name of a single file. */
  name: string
  size: number
  cid: Cid
}

export interface SharedFolder {
  title: string
  files: SharedFile[]
  isTruncated: boolean
  /** The whole file. @throws CairnError */
  read(file: SharedFile, onBytes: (done: number) => void): Promise<Blob>
}

/** @param address of the page @throws CairnError NOT_FOUND for an expired link, BAD_REQUEST, NO_PROVIDER */
export async function openLink(address: string): Promise<SharedFolder> {
  const link = parseLink(address)
  if (link === undefined) throw new RangeError(`not the address of a page: ${address}`)
  const { server, cid, secret, path } = link
  const client = createClient({ files: server, secrets: [secret] })
  return openFiles(client, [cid, ...path.slice(1)].join('/'), path.at(-1) ?? 'Shared files')
}

/** Lists the files below `where`, decrypted with the client's keys. */
export async function openFiles(
  client: Client,
  where: string,
  title: string,
  { prefix = '', signal }: { prefix?: string; signal?: AbortSignal } = {}
): Promise<SharedFolder> {
  const files: SharedFile[] = []
  let isTruncated = false
  for await (const entry of client.walk(where, { signal })) {
    if (entry.type !== 'file' || !entry.path.join('/').startsWith(prefix)) continue
    isTruncated = files.length === LISTED_MAX
    if (isTruncated) break
    files.push({ name: entry.path.join('/') || title, size: entry.size, cid: entry.cid })
  }
  return { title, files, isTruncated, read: (file, onBytes) => readAll(client, file, onBytes) }
}

async function readAll(client: Client, { cid }: SharedFile, onBytes: (done: number) => void): Promise<Blob> {
  const parts: Blob[] = []
  let pieces: Uint8Array[] = []
  let [done, bufferedBytes] = [0, 0]
  const flush = (): void => {
    parts.push(new Blob(pieces as BlobPart[]))
    pieces = []
    bufferedBytes = 0
  }
  for await (const piece of await client.get(cid)) {
    pieces.push(piece)
    done += piece.length
    bufferedBytes += piece.length
    if (bufferedBytes >= PART_BYTES) flush()
    onBytes(done)
  }
  flush()
  return new Blob(parts)
}
