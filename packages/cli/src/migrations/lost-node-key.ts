/** Texts of `cairn key adopt`. Only nodes of Cairn 0.1.0 left no key in their public network. */

export const ADOPT_SUMMARY = 'copy the names and pins of a node that was lost under version 0.1.0'

export const adoptAdvice = (nodeId: string): string =>
  `If it is your node, lost under version 0.1.0: cairn key adopt ${nodeId}`
