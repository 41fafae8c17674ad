/** Links to encrypted content, as `cairn share` makes them. The key is in the fragment of the URL. */
import { linkText } from '@cairn/client'
import type { ShareOptions } from './links.ts'
import type { Cid } from './listing.ts'
import { loadNames } from './names.ts'
import { connected, reader } from './unlock.ts'

/** @throws Error if `server` is no address; nothing is stored then */
export async function encryptedLinkTo(
  root: Cid,
  path: readonly string[],
  { title, lifetimeMs }: ShareOptions,
  server: string
): Promise<string> {
  const url = URL.parse(server.includes('://') ? server : `http://${server}`)
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Error('Enter the address of a file server, such as http://192.0.2.1:7490')
  const { cid, secret } = await connected(reader).share([root, ...path].join('/'), {
    name: `link to ${title}`,
    lifetimeMs
  })
  await loadNames()
  return linkText({ server: url.origin, cid: `${cid}`, secret, path: title.split('/').slice(-1) })
}
