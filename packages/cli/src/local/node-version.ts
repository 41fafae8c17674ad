/** The oldest Node that runs the published code. Imports nothing, since an older one reads it first. */

/** The version that the libraries in the published code ask for. */
const NODE_LEAST = [22, 12] as const

/** `cairn needs Node 22.12 or newer, and this is 20.1.0`; undefined for a Node that will do. */
export function tooOldText(what: string): string | undefined {
  const { node } = process.versions
  const [major = 0, minor = 0] = node.split('.').map(Number)
  const isNewEnough = major > NODE_LEAST[0] || (major === NODE_LEAST[0] && minor >= NODE_LEAST[1])
  return isNewEnough ? undefined : `${what} needs Node ${NODE_LEAST.join('.')} or newer, and this is ${node}`
}
