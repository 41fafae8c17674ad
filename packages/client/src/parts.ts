/** What a client is made of, for who answers its questions in another way than over HTTP. */
export { type ClientParts, clientOver } from './client.ts'
export type { FetchBlock } from './download/fetch-blocks.ts'
export type { Call, NodeAt, Nodes } from './nodes/nodes.ts'
