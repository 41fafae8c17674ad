/** The imports needed to run a node, in one module so that they load lazily and can be tree-shaken. */
export { serveNode } from '@cairn/gateway'
export { createNode } from '@cairn/node'
