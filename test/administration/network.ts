/** In-process nodes with their API and S3 servers, and a record of the routes that were requested. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage } from 'node:http'
import { dirname, join } from 'node:path'
import { S3 } from '@aws-sdk/client-s3'
import { keyRingOf, ROUTES, serveNode, serveS3OfNode } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'
import { matchRoute } from '@cairn/node/routes'
import { ownSecret, secretsOf } from '../../packages/cli/test/support/internals.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'
import type { Use } from '../../packages/node/test/support/scope.ts'

const RESPONSES = 'http.server.response.finish'
/** Garbage and surplus replicas go within seconds. A busy process must not pass for a failed node. */
const config = {
  collectGraceMs: 5_000,
  collectIntervalMs: 1_000,
  trimAfterMs: 1_000,
  trimIntervalMs: 1_000,
  trimRetryMs: 1_000,
  probeIntervalMs: 2_000,
  probeTimeoutMs: 900,
  suspicionMinMs: 15_000,
  compareIntervalMs: 500,
  compareChangedMs: 2_000,
  compareIdleMs: 5_000,
  standInAfterMs: 5_000
}

export interface Server {
  readonly node: CairnNode
  readonly home: string
  readonly url: string
  readonly s3Url: string
  readonly s3: S3
}

export interface Network {
  /** The three nodes that stay. */
  readonly servers: readonly Server[]
  /** A temporary folder, and the user's data directory in it. */
  readonly folder: string
  readonly home: string
  readonly secret: Uint8Array
  readonly credentials: { accessKeyId: string; secretAccessKey: string }
  /** Entries such as `command ref set`, `route pin` and `s3 PutObject`. */
  readonly used: Set<string>
  /** Unexpected errors of the servers. */
  readonly bugs: unknown[]
  /** Called after the API has answered a request other than GET. */
  onResponse: (() => void) | undefined
  join(): Promise<Server>
}

export async function openNetwork(use: Use): Promise<Network> {
  let home: string | undefined
  const secrets = async () => (home === undefined ? [] : await secretsOf(home)())
  const options = { config, secrets, local: true, listen: ['/ip4/127.0.0.1/tcp/0'] }
  const nodes = use(await openNodes(1, options))
  const folder = dirname(nodes.home(0))
  home = join(folder, 'user')
  const { secret } = await ownSecret(home)
  for (const _ of [1, 2]) await nodes.add(options)
  await nodes.gathered()
  const key = await keyRingOf(nodes.at(0)).add({ readOnly: false })
  const credentials = { accessKeyId: key.id, secretAccessKey: key.secret }
  const [used, bugs, apiPorts] = [new Set<string>(), [] as unknown[], new Set<number | undefined>()]
  const onBug = (error: unknown) => void bugs.push(error)

  async function serve(node: CairnNode): Promise<Server> {
    const api = await serveNode(node, { onBug, onStop: () => void stop().catch(onBug) })
    const onRequest = ({ operation }: { operation: string }) => void used.add(`s3 ${operation}`)
    const gateway = await serveS3OfNode(node, { port: 0, onBug, onRequest })
    const s3 = new S3({ endpoint: gateway.url, region: 'cairn', credentials, forcePathStyle: true })
    let closed: Promise<unknown> | undefined
    const close = async (): Promise<void> => {
      s3.destroy()
      closed ??= Promise.all([api.close(), gateway.close()])
      await closed
    }
    const stop = () => close().then(() => node.stop())
    use({ [Symbol.asyncDispose]: close })
    apiPorts.add(Number(new URL(api.url).port))
    return { node, home: nodes.home(nodes.nodes.indexOf(node)), url: api.url, s3Url: gateway.url, s3 }
  }
  const network: Network = {
    folder,
    home,
    secret,
    credentials,
    used,
    bugs,
    onResponse: undefined,
    servers: await Promise.all(nodes.nodes.map(serve)),
    async join() {
      const node = await nodes.add(options)
      await nodes.gathered()
      return await serve(node)
    }
  }
  const onFinished = (message: unknown): void => {
    const { method = '', url = '', headers } = (message as { request: IncomingMessage }).request
    const { port, pathname } = new URL(url, `http://${headers.host}`)
    if (!apiPorts.has(Number(port))) return
    const match = matchRoute(ROUTES, method, pathname)
    if ('route' in match) used.add(`route ${match.route.name}`)
    if (method !== 'GET') network.onResponse?.()
  }
  subscribe(RESPONSES, onFinished)
  use({ [Symbol.asyncDispose]: async () => void unsubscribe(RESPONSES, onFinished) })
  return network
}
