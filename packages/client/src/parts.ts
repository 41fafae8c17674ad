/** Client internals, exported so that an embedded node can supply a transport and share the upload stages. */
export { type ClientParts, clientOver } from './client.ts'
export type { FetchBlock } from './download/fetch-blocks.ts'
export type { Call, NodeAt, Nodes } from './nodes/nodes.ts'
export { inBatches, sendWindowed } from './upload/stages.ts'
export { createUploadWindow, type UploadWindow } from './upload/window.ts'
