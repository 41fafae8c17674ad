/** Minimum Node version check. Imports nothing, because an older Node loads it first. */

/** The version that the bundled libraries require. */
const NODE_MIN = [22, 12] as const

/** `cairn needs Node 22.12 or newer, and this is 20.1.0`, or undefined if this Node is new enough. */
export function tooOldText(what: string): string | undefined {
  const { node } = process.versions
  const [major = 0, minor = 0] = node.split('.').map(Number)
  const isNewEnough = major > NODE_MIN[0] || (major === NODE_MIN[0] && minor >= NODE_MIN[1])
  return isNewEnough ? undefined : `${what} needs Node ${NODE_MIN.join('.')} or newer, and this is ${node}`
}
