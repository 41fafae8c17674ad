/** Reads by name through a temporary file server. */
import { serveFiles } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'

export async function statusByUrl(node: CairnNode, ...paths: string[]): Promise<number[]> {
  const { url, close } = await serveFiles(node, { port: 0, host: '127.0.0.1' })
  try {
    const request = { method: 'HEAD', headers: { authorization: `Bearer ${node.token}` } }
    const responses = await Promise.all(paths.map((path) => fetch(`${url}/name/${path}`, request)))
    return responses.map(({ status }) => status)
  } finally {
    await close()
  }
}
