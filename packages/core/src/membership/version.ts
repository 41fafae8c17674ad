/**
 * The version that a node gossips, such as `1.2.3+kf4`: its number, and then build metadata. It decides which
 * peers are refused, and whether a node can compare fingerprint sums and has an archive of refs.
 */

/**
 * The oldest Cairn version whose nodes may run beside this one. Code that serves only that version names this
 * constant in a comment, and is deleted when the constant is raised.
 */
export const OLDEST_RELEASE = '0.6.0'

/** The letter by which a node announces that it can compute fingerprint sums. */
const SUMS = 'f'
/** The letter of a node that archives refs and lists them by key, which those of `OLDEST_RELEASE` do not. */
const KEYS = 'k'
/** A node of `OLDEST_RELEASE` refuses a peer whose version does not end in this protocol level. */
const LEVEL = 4

export function versionToGossip(release: string, { hasSums }: { hasSums: boolean }): string {
  return `${release}+${KEYS}${hasSums ? SUMS : ''}${LEVEL}`
}

/** A gossiped version as it is shown to users. */
export function releaseOf(version: string): string {
  return version.split('+')[0] as string
}

export function hasFingerprintSums(version: string): boolean {
  return version.split('+')[1]?.includes(SUMS) === true
}

export function hasRefArchive(version: string): boolean {
  return version.split('+')[1]?.includes(KEYS) === true
}

/** Whether a version is of `OLDEST_RELEASE` or later. A malformed one is not. */
export function isSupportedVersion(version: string): boolean {
  const [theirs, oldest] = [numbersOf(version), numbersOf(OLDEST_RELEASE)]
  if (theirs.length === 0) return false
  const differences = theirs.map((number, i) => number - (oldest[i] as number))
  return (differences.find((difference) => difference !== 0) ?? 0) >= 0
}

/** The major, minor and patch numbers. Empty if the version does not begin with them. */
function numbersOf(version: string): number[] {
  return /^(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1).map(Number) ?? []
}
