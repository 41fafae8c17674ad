/** Signed links of Cairn 0.1.0. It signed only the root, so they open only a root that is a single file. */
import { createHmac, timingSafeEqual } from 'node:crypto'

/** Undefined unless the token is a valid signature of this CID. */
export function legacyGrant(token: string, cid: string, secret: string) {
  const [until = '', signature = ''] = token.split('.')
  const presented = Buffer.from(signature)
  const expected = Buffer.from(
    createHmac('sha256', secret).update(`content ${cid} ${until}`).digest('base64url')
  )
  if (presented.length !== expected.length || !timingSafeEqual(presented, expected)) return undefined
  return { cid, path: [], untilMs: Number.parseInt(until, 36), isFileOnly: true }
}
