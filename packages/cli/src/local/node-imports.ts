/** What a node in this process is made of, and nothing else of its packages: loaded when one starts. */
export { serveNode } from '@cairn/gateway'
export { createNode } from '@cairn/node'
