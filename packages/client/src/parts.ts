/** Client internals, exported so that an embedded node can supply an in-process transport. */
export { type ClientParts, clientOver } from './client.ts'
export type { FetchBlock } from './download/fetch-blocks.ts'
export type { Call, NodeAt, Nodes } from './nodes/nodes.ts'
