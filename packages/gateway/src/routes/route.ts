/** Definitions of the routes that need the HTTP server. The others are in `@cairn/node/routes`. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { CairnNode } from '@cairn/node'
import { type NodeContext, type Route, type RouteDoc, routeBuilder } from '@cairn/node/routes'
import type { FailureLimit } from '../http/bearer-token.ts'
import type { HeartbeatSettings } from '../http/heartbeat.ts'
import type { LocalMachine } from '../http/local-authority.ts'
import type { Readiness } from '../http/readiness.ts'
import type { KeyRing } from '../s3/access-keys.ts'
import type { ShareLinks } from '../web/share-links.ts'
import type { Bulk } from './bulk.ts'
import type { History } from './history.ts'
import type { Metrics, MetricsOptions } from './metrics.ts'
import type { ContentLinks } from './signed-links.ts'
import type { Thumbnails } from './thumbnails.ts'
import type { WrappingKeys } from './wrapping-keys.ts'

export interface ApiServer {
  routes: readonly (Route & { doc: RouteDoc })[]
  bulk: Bulk
  history: History
  keyRing: KeyRing
  links: ContentLinks
  shareLinks: ShareLinks
  /** Absent if the program offers no local files, as with an embedded node. */
  local: LocalMachine | undefined
  metrics: Metrics
  schedules: NonNullable<MetricsOptions['schedules']>
  encryptsUploads: boolean
  readiness: Readiness
  /** A wrong sign-in code costs a request to every node. */
  limitSignIns: FailureLimit
  thumbnails: Thumbnails
  wrappingKeys: WrappingKeys
  heartbeat: HeartbeatSettings
  eventStreams: number
  /** Called once the response to `stop` or `leave` has been sent. */
  onStop(): void
}

export interface ServerContext {
  node: CairnNode
  server: ApiServer
  req: IncomingMessage
  res: ServerResponse
}

export const jsonRoute = routeBuilder<ServerContext & NodeContext>('json')
/** For bulk bytes, where web streams cost too much, and for NDJSON. */
export const streamRoute = routeBuilder<ServerContext & Pick<NodeContext, 'principal'>, 'stream'>('stream')
