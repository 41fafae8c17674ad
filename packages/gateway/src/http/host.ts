/**
 * By which names a server is asked. A page of a stranger's whose name was rebound to this machine is of the
 * same origin as the server, for the browser: only the Host header tells (CVE-2018-5702).
 */
import { isIP } from 'node:net'
import { CairnError } from '@cairn/core'

/** Names by which a browser reaches this machine only. A name of someone's own can be rebound to it. */
export const LOOPBACK = ['localhost', '127.0.0.1', '[::1]']

/** The name in a Host header, without port; `undefined` when it isn't one. */
export function hostName(host: string | undefined): string | undefined {
  return /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:\d{1,5})?$/.exec(host?.toLowerCase() ?? '')?.[1]
}

/** An address in numbers: nobody can rebind that. */
export function isAddress(name: string): boolean {
  return isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0
}

/**
 * The origin of a page, as browsers send it, from what a person writes: `https://App.example/` is
 * `https://app.example`. `null` is that of files opened in a browser, and of sandboxed frames of any page.
 * @throws CairnError BAD_REQUEST
 */
export function originOf(text: string): string {
  const written = text.trim()
  const url = URL.parse(written)
  if (written === 'null') return written
  if (url !== null && /^https?:$/.test(url.protocol)) return url.origin
  const [hint, what] =
    written === '*'
      ? ['it would let every website read the data of this node; list the allowed origins instead', '"*"']
      : ['use a form such as https://app.example or http://localhost:5173', JSON.stringify(text)]
  throw new CairnError('BAD_REQUEST', `${what} is not a valid origin`, { hint })
}
