/**
 * The page of a node. It comes from the origin of the API, where the page's own script runs and nothing else:
 * files that people keep are never sent as a part of it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { sendAsset } from '../http/web-ui-assets.ts'

/** A browser that opens the address of a node wants the page; programs that ask there get JSON. */
export function wantsPage({ headers }: IncomingMessage): boolean {
  return /\btext\/html\b/i.test(headers.accept ?? '')
}

/** @throws CairnError NOT_FOUND */
export function sendPage(
  asked: { req: IncomingMessage; res: ServerResponse },
  name = 'index.html'
): Promise<void> {
  return sendAsset(asked, { name, media: "'self'" })
}
