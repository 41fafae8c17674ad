/** Assets of the web UI, served with a Content-Security-Policy that allows only its own script. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { CairnError } from '@cairn/core'
import { builtPage, type PageFile } from '@cairn/page'
import { sendBody } from './streams.ts'

const RULES = [
  "default-src 'none'",
  ...["script-src 'self'", "style-src 'self'", "connect-src 'self'"],
  ...["img-src 'self' blob:", "media-src 'self' blob:"],
  ...["base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'"],
  "require-trusted-types-for 'script'"
]

export interface Asset {
  name: string
  /** 200 by default. */
  status?: number
}

/** Browsers get a page where programs get JSON or an archive. */
export function wantsPage({ headers }: IncomingMessage): boolean {
  return /\btext\/html\b/i.test(headers.accept ?? '')
}

/** @throws CairnError NOT_FOUND */
export async function assetOf(name: string): Promise<PageFile> {
  const file = (await builtPage()).find((one) => one.name === name)
  if (file === undefined) throw new CairnError('NOT_FOUND', 'the web UI has no such file', { hint: 'open /' })
  return file
}

/** @throws CairnError NOT_FOUND */
export async function sendAsset(
  { req, res }: { req: IncomingMessage; res: ServerResponse },
  { name, status = 200 }: Asset
): Promise<void> {
  const file = await assetOf(name)
  const useGzip = /\bgzip\b/.test(String(req.headers['accept-encoding'] ?? ''))
  const body = useGzip ? await promisify(gzip)(file.text) : file.text
  sendBody(res, status, `${file.type}; charset=utf-8`, body, {
    'content-security-policy': RULES.join('; '),
    vary: 'accept, accept-encoding',
    ...(useGzip ? { 'content-encoding': 'gzip' } : {})
  })
}
