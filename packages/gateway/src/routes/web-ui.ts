/**
 * Static assets of the web UI. They share the API's origin, so stored files are never served as part of them.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { sendAsset } from '../http/web-ui-assets.ts'

/** @throws CairnError NOT_FOUND */
export function sendPage(
  request: { req: IncomingMessage; res: ServerResponse },
  name = 'index.html'
): Promise<void> {
  return sendAsset(request, { name })
}
