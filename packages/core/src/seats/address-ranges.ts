/**
 * Address ranges, the scarce resource behind Sybil resistance: the IPv4 /24 or IPv6 /48 at which a member was
 * dialled, which is about what one customer can obtain.
 */

/**
 * The range of a multiaddr, such as 203.0.113.0/24 or 2001:db8:1::/48. Undefined for a DNS name or an invalid
 * address, neither of which locates a member.
 */
export function rangeOf(address: string): string | undefined {
  const [, family, host = ''] = address.split('/')
  if (family === 'ip4') return rangeOf4(host)
  if (family !== 'ip6') return undefined
  const groups = groupsOf(host.toLowerCase())
  if (groups === undefined) return undefined
  const isMapped = groups.slice(0, 5).every((group) => group === 0) && groups[5] === 0xffff
  if (isMapped) {
    const [high, low] = groups.slice(6) as [number, number]
    return rangeOf4([high >> 8, high & 255, low >> 8, low & 255].join('.'))
  }
  const first = groups.slice(0, 3).map((group) => group.toString(16))
  return `${first.join(':')}::/48`
}

function rangeOf4(host: string): string | undefined {
  const parts = host.split('.')
  const isByte = (part: string) => /^\d{1,3}$/.test(part) && Number(part) < 256
  if (parts.length !== 4 || !parts.every(isByte)) return undefined
  return `${parts.slice(0, 3).map(Number).join('.')}.0/24`
}

const GROUPS = 8

/** The eight groups of an IPv6 address, ignoring a zone suffix such as %eth0. */
function groupsOf(host: string): number[] | undefined {
  const [plain = ''] = host.split('%')
  const dotted = /^(.*:)(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(plain)
  const text = dotted === null ? plain : `${dotted[1]}${inHex(dotted, 2)}:${inHex(dotted, 4)}`
  const halves = text.split('::')
  const [before = [], after = []] = halves.map((half) => (half === '' ? [] : half.split(':')))
  const missing = GROUPS - before.length - after.length
  if (halves.length > 2 || (halves.length === 2 ? missing < 1 : missing !== 0)) return undefined
  const all = [...before, ...Array<string>(missing).fill('0'), ...after]
  return all.every((group) => /^[\da-f]{1,4}$/.test(group))
    ? all.map((group) => Number.parseInt(group, 16))
    : undefined
}

function inHex(parts: RegExpExecArray, at: number): string {
  return (Number(parts[at]) * 256 + Number(parts[at + 1])).toString(16)
}
