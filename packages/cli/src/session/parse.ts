/**
 * Parsers for command-line values: sizes, durations, ranges, counts and addresses. Each rejects invalid input
 * with BAD_REQUEST and an example.
 */
import { isIP } from 'node:net'
import { CairnError, LIFETIME_MAX_MS, MAX_OFFLINE_MS_MAX, REPLICAS_MAX } from '@cairn/core'

function refuse(what: string, text: string, hint: string): CairnError {
  return new CairnError('BAD_REQUEST', `"${text}" is not ${what}`, { hint })
}

/** Digits as people write them: `1.5`, `1,5`, `1 500`, `1'500`, `1.500,5`. */
const NUMBER = String.raw`\d(?:[\d.,]|[\s'’](?=\d{3}(?!\d)))*`

/** NaN if invalid. @throws CairnError for `1,500`, whose value depends on the locale */
function numberIn(written: string): number {
  const text = written.replace(/[\s'’]/g, '')
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text)
  if (/^[1-9]\d{0,2},\d{3}$/.test(text)) {
    const both = `${text.replace(',', '')} or ${text.replace(',', '.')}`
    throw new CairnError('BAD_REQUEST', `"${text}" may mean ${both}`, { hint: `write ${both}` })
  }
  if (/^\d+,\d+$/.test(text)) return Number(text.replace(',', '.'))
  if (/^\d{1,3}(?:,\d{3})+(?:\.\d+)?$/.test(text)) return Number(text.replaceAll(',', ''))
  if (/^\d{1,3}(?:\.\d{3})+(?:,\d+)?$/.test(text)) return Number(text.replaceAll('.', '').replace(',', '.'))
  return Number.NaN
}

const POWERS = ['', 'k', 'm', 'g', 't', 'p']
const SIZE = new RegExp(`^\\s*(${NUMBER})\\s*([a-z]*)\\s*$`, 'i')

/** A number without a unit means bytes. Below one disk page, its unit was forgotten. */
const UNITLESS_BYTES_MIN = 4_096
/** The same for an upload limit, which is of no use below one block. */
const UNITLESS_EGRESS_BYTES_MIN = 2 ** 20
/** The words for "no limit". */
const NO_LIMIT = /^(?:none|off|unlimited)$/i

/** `200GB`, `1,5 TiB`, `4096`, `64Mi`, `10 gigabytes` -> bytes. */
export function parseSize(text: string, what = 'a size', unitlessMin = UNITLESS_BYTES_MIN): number {
  const [, number = '', unit = ''] = SIZE.exec(text) ?? []
  const short = unit.toLowerCase().replace(/^(k|m|g|t|p)(?:ilo|ega|iga|era|eta)(?=byte)/, '$1')
  const [, power, binary = ''] = /^([kmgtp]?)(i?)(?:b|bytes?|o|octets?)?$/.exec(short) ?? []
  const known = power !== undefined && (power !== '' || binary === '')
  const bytes = Math.round(numberIn(number) * (binary === '' ? 1e3 : 2 ** 10) ** POWERS.indexOf(power ?? ''))
  if (number === '' || !known || !Number.isSafeInteger(bytes)) {
    throw refuse(what, text, 'write it as 200GB, 1.5TB or 64MiB')
  }
  if (unit === '' && numberIn(number) > 0 && bytes < unitlessMin) {
    const amount = numberIn(number)
    throw new CairnError('BAD_REQUEST', `"${text.trim()}" has no unit`, {
      hint: `write it as ${amount}GB or ${amount}MB, or as ${amount}B if you mean bytes`
    })
  }
  return bytes
}

/** `20MB/s`, `50 Mbit/s`, `50Mbps` -> bytes per second. `none` and `0` -> 0, which means no limit. */
export function parseRate(text: string): number {
  if (text.trim() === '0' || NO_LIMIT.test(text.trim())) return 0
  const hint = 'write it as 20MB/s or 50Mbit/s, or none for no limit'
  const [, amount = '', unit = ''] =
    /^(.+?)(bits?|b)\s*(?:\/\s*|p|per )s(?:ec|econd)?$/i.exec(text.trim()) ?? []
  if (!/^\d[\d\s.,'’]*(?:[kmgt]i?)?$/i.test(amount)) throw refuse('a rate', text, hint)
  const isBits = unit.length > 1 || (unit === 'b' && /ps$/i.test(text.trim()))
  if (unit === 'b' && !isBits)
    throw new CairnError('BAD_REQUEST', `"${text}" may mean bits or bytes`, { hint })
  return Math.ceil(parseSize(`${amount}B`) / (isBits ? 8 : 1))
}

/** Upload limits towards other nodes. */
export interface EgressLimits {
  hourBytes?: number
  dayBytes?: number
  monthBytes?: number
}

const EGRESS_PERIODS = { h: 'hourBytes', d: 'dayBytes', m: 'monthBytes' } as const

/** Adds `5GB/hour`, `50 GB / day` or `1TB/month` to the limits. `none` lifts them all. */
export function addEgressLimit(limits: EgressLimits, text: string): EgressLimits {
  if (NO_LIMIT.test(text.trim())) return {}
  const [, amount, period] = /^(.+?)\s*(?:\/|per|an?)\s*(hour|h|day|d|month|mo)$/i.exec(text.trim()) ?? []
  if (amount === undefined || period === undefined)
    throw refuse('an upload limit', text, 'write it as 1TB/month, 50GB/day or 5GB/hour, or none for no limit')
  const bytes = parseSize(amount, 'a size', UNITLESS_EGRESS_BYTES_MIN)
  return { ...limits, [EGRESS_PERIODS[period.charAt(0).toLowerCase() as keyof typeof EGRESS_PERIODS]]: bytes }
}

/** Unit spellings and their lengths in milliseconds. Months are excluded because their length varies. */
const DURATIONS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/, 1],
  [/^(?:s|secs?|seconds?)$/, 1e3],
  [/^(?:m|mins?|minutes?)$/, 6e4],
  [/^(?:h|hrs?|hours?)$/, 36e5],
  [/^(?:d|days?)$/, 864e5],
  [/^(?:w|wks?|weeks?)$/, 7 * 864e5],
  [/^(?:y|yrs?|years?)$/, 365 * 864e5]
]
const PART = new RegExp(`(${NUMBER})\\s*([a-z]+)(?:\\s*,?\\s*(?:and\\s)?\\s*)`, 'gi')
/** Node's timers hold 31 bits; a longer timer would fire immediately. */
const DURATION_MAX_MS = 2 ** 31 - 1

/** `500ms`, `5 min`, `1h30m`, `30 days` -> milliseconds. A number without a unit is rejected. */
export function parseDuration(text: string, what = 'a duration', maxMs = DURATION_MAX_MS): number {
  const trimmed = text.trim()
  const parts = [...trimmed.matchAll(PART)]
  const isComplete = parts.length > 0 && parts.map(([part]) => part).join('') === trimmed
  if (mayMeanMonths(trimmed) && parts.some(([, , unit]) => unit === 'M')) {
    throw new CairnError('BAD_REQUEST', `"${text}" may mean months or minutes`, {
      hint: 'write months as days, such as 180d, and minutes as 6min'
    })
  }
  const each = parts.map(([, number = '', text = '']) => {
    const unit = DURATIONS.find(([pattern]) => pattern.test(text.toLowerCase()))
    return numberIn(number) * (unit?.[1] ?? Number.NaN)
  })
  const ms = Math.round(each.reduce((sum, part) => sum + part, 0))
  const maxDays = Math.floor(maxMs / 864e5)
  if (!isComplete || !(ms >= 0))
    throw refuse(what, text, `write it with its unit: 500ms, 30s, 5m, 1h30m, 2 days (${maxDays}d at most)`)
  if (ms > maxMs)
    throw new CairnError('BAD_REQUEST', `"${text}" is too long`, { hint: `the longest is ${maxDays}d` })
  return ms
}

/** The limit of `--max-offline`, which 0 turns off. */
export function parseMaxOffline(text: string): number {
  return text.trim() === '0' ? 0 : parseDuration(text, 'a duration', MAX_OFFLINE_MS_MAX)
}

/** True of `6m` and `1y6m`, but not of `1h30m`, where the other unit shows that they are minutes. */
export function mayMeanMonths(text: string): boolean {
  const units = [...text.toLowerCase().matchAll(PART)].map(([, , unit = '']) => unit)
  return units.includes('m') && !units.some((unit) => /^[hs]/.test(unit))
}

/** The lifetime of a token, key, invite or link. */
export function parseExpires(text: string): number {
  const ms = parseDuration(text, 'a lifetime', LIFETIME_MAX_MS)
  if (ms > 0) return ms
  const hint = `give a time above 0 and up to ${Math.floor(LIFETIME_MAX_MS / 864e5)}d, or omit the option`
  throw new CairnError('BAD_REQUEST', `--expires ${text} is too short`, { hint })
}

export function parseCount(text: string, what: string, range: { least: number; most: number }): number {
  const n = /^\d+$/.test(text) ? Number(text) : Number.NaN
  if (!(n >= range.least && n <= range.most)) {
    throw refuse(what, text, `a whole number from ${range.least} to ${range.most}`)
  }
  return n
}

export function parseReplicas(text: string): number {
  return parseCount(text, 'a number of replicas', { least: 1, most: REPLICAS_MAX })
}

export function parsePort(text: string): number {
  return parseCount(text, 'a port', { least: 0, most: 65_535 })
}

/** An inclusive range as in HTTP, open-ended without `end`; or the last bytes. */
export type ByteRange = { start: number; end?: number } | { last: number }

/** `1000-1999`, `1000-`, `-100`. */
export function parseRange(text: string): ByteRange {
  const [, from = '', to = ''] = /^(\d*)-(\d*)$/.exec(text.trim()) ?? []
  const [start, end] = [Number(from), Number(to)]
  const isValid = Number.isSafeInteger(start) && Number.isSafeInteger(end) && from + to !== ''
  if (!isValid || (from === '' ? end === 0 : to !== '' && end < start)) {
    const hint = 'write it as 1000-1999 (both included), 1000- (to the end) or -100 (the last hundred)'
    throw refuse('a range of bytes', text, hint)
  }
  if (from === '') return { last: end }
  return to === '' ? { start } : { start, end }
}

const ACKS = ['all', 'quorum', 'one'] as const

export function parseAck(text: string): (typeof ACKS)[number] {
  const ack = ACKS.find((known) => known === text)
  if (ack === undefined) throw refuse('an acknowledgement', text, `one of ${ACKS.join(', ')}`)
  return ack
}

/** Normalises a name. Shell completion turns `photos` into `./photos/`. A later dot begins a path. */
export function parseName(text: string): string {
  const pattern = text.split('/').filter((unit) => unit !== '' && unit !== '.')
  const hasPath = /[^./]\/\.\/./.test(text)
  if (hasPath || pattern.includes('..')) throw refuse('a name', text, 'write it as photos, or as photos/2024')
  return pattern.length === 0 ? text : pattern.join('/')
}

const HASHES = ['sha2-256', 'sha2-512', 'blake3'] as const

export function parseHash(text: string): (typeof HASHES)[number] {
  const plain = text.toLowerCase().replace(/^sha-?(?:2-?)?(?=256$|512$)/, 'sha2-')
  const hash = HASHES.find((known) => known === plain)
  if (hash === undefined) throw refuse('a hash', text, `one of ${HASHES.join(', ')}`)
  return hash
}

export function parseChunker(text: string): 'fixed' | 'cdc' {
  if (text === 'fixed' || text === 'cdc') return text
  throw refuse('a chunker', text, 'use fixed, or cdc for content-defined chunks')
}

/**
 * Accepts a multiaddr, or converts `0.0.0.0:4001`, `[::1]:4001` or `nas.example.org:4001` to one. A port
 * alone stands for all interfaces of both address families.
 */
export function parseListen(text: string): string[] {
  const port = /^:?(\d+)$/.exec(text.trim())?.[1]
  if (port !== undefined) return ['/ip4/0.0.0.0', '/ip6/::'].map((host) => `${host}/tcp/${parsePort(port)}`)
  const address = multiaddrOf(text)
  if (address !== undefined) return [address]
  throw refuse(
    'an address to listen on',
    text,
    'write it as 4001, 0.0.0.0:4001, nas.example.org:4001 or /ip4/0.0.0.0/tcp/4001'
  )
}

/** A host and an optional port, as a multiaddr. Port 0 stands for the listening port. */
export function parseAdvertise(text: string): string {
  const address = multiaddrOf(text, '0')
  if (address !== undefined) return address
  throw refuse('an address to advertise', text, 'write it as nas.example.org or nas.example.org:4001')
}

export function parseSeed(text: string): string {
  const address = multiaddrOf(text)
  if (address !== undefined && /\/tcp\/[1-9]\d*$/.test(address)) return address
  throw refuse("a seed's address", text, 'write it as nas.example.org:4001, without a node id')
}

/** A DNS name. Its last label starts with a letter, so a mistyped IP address is not taken for one. */
const DNS_NAME = /^(?:\w[\w-]*\.)*[a-z][\w-]*\.?$/i

/** Undefined if the text is neither a multiaddr nor `HOST:PORT`. */
export function multiaddrOf(input: string, defaultPort?: string): string | undefined {
  const text = input.trim()
  if (text.startsWith('/')) return text
  const [, inBrackets, plain, port = defaultPort] = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? []
  const host = inBrackets ?? plain ?? text
  if (port === undefined) return undefined
  if (isIP(host) !== 0) return `/ip${isIP(host)}/${host}/tcp/${parsePort(port)}`
  return DNS_NAME.test(host) ? `/dns/${host.toLowerCase()}/tcp/${parsePort(port)}` : undefined
}

/** An address to listen on. */
export function parseHost(text: string): string {
  const address = text.trim().replace(/^\[(.*)\]$/, '$1')
  if (isIP(address) !== 0) return address === '::0' ? '::' : address
  const hint = 'give an address of this machine, or 0.0.0.0 for all; a name goes into --hostname'
  throw refuse('the address of an interface', text, hint)
}

/** A name or address by which clients reach a node. Accepts a URL or a wildcard too. */
export function parseHostname(text: string): string {
  const bare = text.trim().replace(/^(https?:\/\/)?(\*?\.)?|\.?\/?$/gi, '')
  const url = URL.parse(`http://${isIP(bare) === 6 ? `[${bare}]` : bare}`)
  const name = url?.href === `${url?.origin}/` ? url.hostname.replace(/^\[(.*)\]$/, '$1') : ''
  if (isIP(name) !== 0 || /^[\w.-]{1,100}$/.test(name)) return name
  throw refuse('a host name', text, 'write it as nas.example.org, with at most 100 characters')
}

/** An IP address, or a range in CIDR notation. */
export function parseAddressRange(text: string): string {
  const [, address = '', bits = '0'] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  if (isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)) return text
  throw refuse('an IP address or a range', text, 'write it as 10.0.0.5 or 10.0.0.0/24')
}

/** The file server's address. Omitted parts take their defaults. */
export interface FilesAddress {
  host?: string
  port?: number
}

/** `7490`, `0.0.0.0`, `0.0.0.0:7490`, `[::]:7490`; `true` for the default. */
export function parseFilesAddress(text: string): FilesAddress {
  if (text === 'true') return {}
  if (/^\d+$/.test(text)) return { port: parsePort(text) }
  const [, inBrackets, plain, port] = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? []
  const host = inBrackets ?? plain ?? text
  if (isIP(host) === 0) {
    throw refuse('an address to serve files on', text, 'write it as 7490, or 0.0.0.0:7490 for everybody')
  }
  return { host, ...(port === undefined ? {} : { port: parsePort(port) }) }
}

/** Characters that never occur in an invite: quotes, line breaks, e-mail quoting marks. */
const NOT_OF_INVITES = /[^\w/.,:#%~-]/g

/** The start of an address, and therefore of an invite. */
const ADDRESS = /\/(?:ip[46]|dns(?:4|6|addr)?)\//

/** Cleans a pasted invite of line breaks, quotes, leading words and trailing punctuation. */
export function parseJoin(text: string): string {
  const first = text.indexOf('/')
  if (first < 0) return text.trim()
  // Word processors turn hyphens into dashes.
  const bare = text
    .replace(/[\u2010-\u2012\u2212]/g, '-')
    .replaceAll('\u2014', '--')
    .replace(NOT_OF_INVITES, '')
  const begin = bare.search(ADDRESS)
  return bare.slice(begin < 0 ? bare.indexOf('/') : begin).replace(/[.,:]+$/, '')
}

export function collect(value: string, previous: string[] | false | undefined): string[] {
  return [...(previous || []), value]
}

export const isWebhookUrl = (text: string): boolean => /^https?:/.test(text) && URL.canParse(text)
