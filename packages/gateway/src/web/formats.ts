/** Content negotiation by `?format=` and the Accept header. */
import type { IncomingHttpHeaders } from 'node:http'
import { HttpError } from './http-error.ts'

const TYPES = {
  raw: 'application/vnd.ipld.raw',
  car: 'application/vnd.ipld.car',
  tar: 'application/x-tar',
  zip: 'application/zip',
  json: 'application/json',
  cbor: 'application/cbor',
  'dag-json': 'application/vnd.ipld.dag-json',
  'dag-cbor': 'application/vnd.ipld.dag-cbor'
} as const
export type Format = keyof typeof TYPES | 'html'
const FORMATS = new Map<string, Format>([
  ...Object.entries(TYPES).map(([format, type]) => [type, format as Format] as const),
  ['text/html', 'html']
])
const MEDIA_RANGES_MAX = 32

export interface RequestedFormat {
  /** Undefined for the content's own format. */
  format: Format | undefined
  /** For a CAR: `version`, `order`, `dups`. */
  parameters: ReadonlyMap<string, string>
}

export function typeOf(format: keyof typeof TYPES): string {
  return TYPES[format]
}

/** `?format=` takes precedence over Accept. @throws HttpError */
export function negotiateFormat(query: URLSearchParams, headers: IncomingHttpHeaders): RequestedFormat {
  const ranges = parseAccept(headers.accept ?? '')
  const requested = query.get('format')
  if (requested === null) {
    const first = ranges[0]
    return { format: FORMATS.get(first?.type ?? ''), parameters: first?.parameters ?? new Map() }
  }
  if (!Object.hasOwn(TYPES, requested))
    throw new HttpError(400, `unknown format ${requested}; use one of ${Object.keys(TYPES).join(', ')}`)
  const format = requested as keyof typeof TYPES
  const same = ranges.find(({ type }) => type === TYPES[format])
  return { format, parameters: same?.parameters ?? new Map() }
}

interface MediaRange {
  type: string
  parameters: ReadonlyMap<string, string>
}

/** Media types in order of preference. */
function parseAccept(accept: string): MediaRange[] {
  return accept
    .split(',', MEDIA_RANGES_MAX)
    .map((each) => {
      const [type = '', ...rest] = each.split(';').map((part) => part.trim().toLowerCase())
      const pairs = rest.map((pair) => pair.split('=', 2).map((part) => part.trim().replaceAll('"', '')))
      return { type, parameters: new Map(pairs.map(([name = '', value = '']) => [name, value])) }
    })
    .sort((a, b) => weight(b) - weight(a))
}

function weight({ parameters }: MediaRange): number {
  const quality = Number(parameters.get('q') ?? 1)
  return Number.isNaN(quality) ? 0 : quality
}
