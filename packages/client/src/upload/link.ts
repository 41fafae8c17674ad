/** Links that open a file or folder in a browser, without a token. */
import { CairnError, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { linkText } from '../encryption/link.ts'
import { toText } from '../nodes/json.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import type { PutDependencies } from './importer.ts'
import { share } from './share.ts'

export interface LinkOptions extends Signalled {
  /** Lifetime of the link, ms. Default: seven days. */
  lifetimeMs?: number | undefined
  /** The URL of a node's file server, such as `https://files.example`. Only encrypted content needs it. */
  fileServer?: string | undefined
}

/**
 * @param target as the caller gave it
 * @param located its CID or `CID/path`
 * @throws CairnError BAD_REQUEST, WRONG_SECRET
 */
export async function link(
  deps: PutDependencies,
  { target, located }: { target: CID | string; located: CID | string },
  { lifetimeMs, fileServer, signal }: LinkOptions
): Promise<{ url: string; untilMs: number }> {
  const { nodes, reader } = deps
  if ((await reader.plaintextCid(located, signal)) === undefined) {
    const first = nodes.all[0] as NodeAt
    const query = lifetimeMs === undefined ? '' : `?lifetimeMs=${lifetimeMs}`
    const path = `/v1/content/${await reader.stored(located, signal)}${query}`
    const reply = await nodes.json(first, { method: 'POST', path, signal })
    return { url: first.url + toText(reply, 'path'), untilMs: (reply as { untilMs: number }).untilMs }
  }
  if (fileServer === undefined || !/^https?:\/\/./i.test(fileServer) || !URL.canParse(fileServer)) {
    throw new CairnError('BAD_REQUEST', 'a link to encrypted content needs the URL of a file server', {
      hint: "run a node with --files, and pass its URL, as in { fileServer: 'http://127.0.0.1:7490' }"
    })
  }
  const path = `${target}`.split('/').filter((name) => name !== '')
  const options = omitUndefined({ name: `link to ${path.join('/')}`, lifetimeMs, signal })
  const { cid, secret, endsMs } = await share(deps, located, options)
  const server = new URL(fileServer).origin
  return { url: linkText({ server, cid: `${cid}`, secret, path: path.slice(-1) }), untilMs: endsMs }
}
