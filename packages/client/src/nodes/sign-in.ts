/** Sign-in links of the web UI. */
import { wrapSecret } from '@cairn/blocks'
import { toText } from './json.ts'
import type { NodeAt, Nodes } from './nodes.ts'

/** The node gives the wrapping key out once, so a used link in a history or a log reveals nothing. */
export async function signInLink(
  nodes: Nodes,
  node: NodeAt,
  secret: Uint8Array | undefined
): Promise<string> {
  const reply = await nodes.json(node, { method: 'POST', path: '/v1/sign-ins' })
  const link = node.url + toText(reply, 'path')
  if (secret === undefined) return link
  return `${link}&unlock=${await wrapSecret(secret, toText(reply, 'wrappingKey'))}`
}
