/** Minimum Node version check. Imports nothing, because an older Node loads it first. */

/** The first version whose `statfs` reports the unit of its counts. */
const NODE_MIN = [26, 1] as const

/** `cairn needs Node 26.1 or newer, and this is 20.1.0`, or undefined if this Node is new enough. */
export function tooOldText(what: string): string | undefined {
  const { node } = process.versions
  const [major = 0, minor = 0] = node.split('.').map(Number)
  if (major > NODE_MIN[0] || (major === NODE_MIN[0] && minor >= NODE_MIN[1])) return undefined
  return `${what} needs Node ${NODE_MIN.join('.')} or newer, and this is ${node}`
}
