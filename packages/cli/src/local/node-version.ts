/** Minimum Node version check. Imports nothing, because an older Node loads it first. */

const NODE_MAJOR_MIN = 26

/** `cairn needs Node 26 or newer, and this is 20.1.0`, or undefined if this Node is new enough. */
export function tooOldText(what: string): string | undefined {
  const { node } = process.versions
  if (Number.parseInt(node, 10) >= NODE_MAJOR_MIN) return undefined
  return `${what} needs Node ${NODE_MAJOR_MIN} or newer, and this is ${node}`
}
