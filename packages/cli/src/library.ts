/**
 * Library entry point of the published package: the client, backups and an embedded node. libp2p loads with
 * the first node, so programs that only use the client never pay for it.
 */
import type { Backups } from '@cairn/backup'
import type { Client, InviteLimits, NodeEvent } from '@cairn/client'
import type { CairnError, PeerId } from '@cairn/core'
import type {
  Counters,
  DiskOption,
  CairnNode as InternalNode,
  LeaveOptions,
  NetworkInfo,
  NodeOptions
} from '@cairn/node/api'

export type {
  BackupEvent,
  BackupOptions,
  BackupResult,
  BackupSummary,
  Backups,
  CallOptions,
  MachinesToSwitchOn,
  MetadataOptions,
  RememberedOptions,
  RestoreOptions,
  RestoreResult,
  RetentionRules,
  SavedState,
  Skipped,
  StateInfo
} from '@cairn/backup'
export * from '@cairn/client'
export type { Counters, DiskOption, LeaveOptions, NetworkInfo, NodeOptions }

/** A node that runs in this process. Its `client` has the calls that also work on a remote node. */
export interface CairnNode {
  /** The whole client API, without a server. */
  readonly client: Client
  readonly id: PeerId
  readonly name: string
  readonly network: NetworkInfo
  /** The data directory. */
  readonly home: string
  /** The token for the HTTP API that `serveNode` serves. */
  readonly token: string
  /** Notices from the start of the node, for its operator. */
  readonly notes: readonly string[]
  /** The multiaddrs at which other nodes reach this one. */
  addresses(): string[]
  /** The text with which another node joins, by default within seven days. */
  invite(limits?: InviteLimits): string
  /** The work done since the start. */
  counters(): Counters
  /** Yields the node's events from now on. */
  events(signal?: AbortSignal): AsyncIterable<NodeEvent>
  /** Hands the node's replicas over to the others, and stops it. @throws TOO_FEW_REPLICAS, LAST_COPY */
  leave(options?: LeaveOptions): Promise<void>
  /** Stops the node. Calls in progress fail with UNREACHABLE, and acknowledged writes are durable. */
  stop(): Promise<void>
  /** Resolves once the node has ended. If it has failed, `error` is the cause. */
  readonly closed: Promise<{ error: CairnError | undefined }>
}

/**
 * Runs a node in this process until its `stop` is called. `join` takes all that `cairn join` takes: an
 * invite, an address, a peers file, a DNS name or `testnet`.
 */
export async function createNode(options: NodeOptions): Promise<CairnNode> {
  const { createNode: create } = await import('@cairn/node')
  const { withNetworkFound } = await import('./local/find-network.ts')
  const notices: string[] = []
  const node = await create(await withNetworkFound(options, (text) => notices.push(text)))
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
  // Only `createNode` makes a `CairnNode`, and it returns the whole node.
  const served = node as InternalNode
  const { url, close } = await serve(served, { ...options, onStop })
  served.announceHttp(url)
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
export async function openBackups(options: OpenBackupsOptions = {}): Promise<Backups> {
  const { nodes, ...local } = options
  const [{ createBackups }, { openHost }] = await Promise.all([
    import('@cairn/backup'),
    import('./session/host.ts')
  ])
  const host = await openHost({ ...local, ...(nodes && { node: [...nodes] }) })
  return createBackups({
    ...host,
    client(link) {
      host.forgetTargets() // a program outlives restarts of its node, which may change the port
      return host.client(link)
    }
  })
}
