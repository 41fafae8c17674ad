/**
 * Library entry point of the published package: the client, backups and an embedded node. libp2p loads with
 * the first node, so programs that only use the client never pay for it.
 */
import type { Backups } from '@cairn/backup'
import type { CairnNode, NodeOptions } from '@cairn/node/api'

export type {
  BackupEvent,
  BackupOptions,
  BackupResult,
  Backups,
  RestoreOptions,
  RestoreResult
} from '@cairn/backup'
export * from '@cairn/client'
export type { CairnNode, NodeOptions }

/**
 * Runs a node in this process until its `stop` is called. `join` takes all that `cairn join` takes: an
 * invite, an address, a peers file, a DNS name or `testnet`.
 */
export async function createNode(options: NodeOptions): Promise<CairnNode> {
  const { createNode: create, followSharedTokens } = await import('@cairn/node')
  const { withNetworkFound } = await import('./local/find-network.ts')
  const notices: string[] = []
  const node = await create(await withNetworkFound(options, (text) => notices.push(text)))
  await followSharedTokens(node)
  return Object.assign(node, { notes: [...notices, ...node.notes] })
}

export interface ServeNodeOptions {
  /** The address to listen on. Loopback by default. */
  host?: string
  /** A free port by default. */
  port?: number
  /** Origins of web pages that may use the API, such as `https://example.org`. */
  origins?: readonly string[]
  /** Host names accepted in addition to loopback names and `host`. */
  hosts?: readonly string[]
  /** Whether reads by CID need no token. By default only on loopback. */
  freeReads?: boolean
}

export interface ServedNode {
  /** For `createClient({ url, token: node.token })`. */
  url: string
  /** Closes the server. The node keeps running. */
  close(): Promise<void>
}

/**
 * Serves an embedded node's HTTP API and web UI. A client's `stop` or `leave` closes the server and stops the
 * node. @throws PORT_IN_USE
 */
export async function serveNode(node: CairnNode, options: ServeNodeOptions = {}): Promise<ServedNode> {
  const { serveNode: serve } = await import('@cairn/gateway')
  const onStop = (): void => void close().finally(() => node.stop())
  const { url, close } = await serve(node, { ...options, onStop })
  return { url, close }
}

export interface OpenBackupsOptions {
  /** The data directory. Default: `CAIRN_HOME`, or else `~/.cairn`. */
  home?: string
  /** The URLs of nodes, as for `--node`. Default: the node that runs in the data directory. */
  nodes?: readonly string[]
  /** The name of a signing key, as for `--key`. */
  key?: string
}

/** The backups that `cairn backup` makes with this data directory: the same keys, settings and caches. */
export async function openBackups({ nodes, ...options }: OpenBackupsOptions = {}): Promise<Backups> {
  const [{ createBackups }, { openHost }] = await Promise.all([
    import('@cairn/backup'),
    import('./session/host.ts')
  ])
  const host = await openHost({ ...options, ...(nodes && { node: [...nodes] }) })
  return createBackups({
    ...host,
    client(link) {
      host.forgetTargets() // a program outlives restarts of its node, which may change the port
      return host.client(link)
    }
  })
}
