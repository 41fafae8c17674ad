/**
 * Parser for `cairn.toml`. Precedence: flag, environment (`CAIRN_…`), this file, default. An unknown key or a
 * value of the wrong type is an error, so that no setting is silently ignored.
 */
import { join } from 'node:path'
import { ifExists, readText } from '@cairn/blocks/node'
import { CairnError, nearest, REPLICAS_MAX } from '@cairn/core'
import { parse, TomlError } from 'smol-toml'
import { type DiskSpec, parseDisk, withHome } from './disk-spec.ts'
import {
  addEgressLimit,
  type EgressLimits,
  type FilesAddress,
  isWebhookUrl,
  parseAddressRange,
  parseAdvertise,
  parseCount,
  parseDuration,
  parseFilesAddress,
  parseHost,
  parseHostname,
  parseListen,
  parseMaxOffline,
  parseRate,
  parseSeed,
  parseSize
} from './parse.ts'

export interface Settings {
  /** The URLs of the nodes that commands connect to. */
  node?: string[]
  /** Certificate files and fingerprints that commands trust. */
  trust?: string[]
  timeout?: number
  replicas?: number
  encrypt?: boolean
  listen?: string[]
  advertise?: string[]
  seed?: string[]
  port?: number
  host?: string
  hostname?: string[]
  tls?: boolean
  tlsCert?: string
  tlsKey?: string
  freeReads?: boolean
  files?: FilesAddress | false
  links?: FilesAddress | false
  /** Web origins that may call the node. */
  origin?: string[]
  bulkPort?: number
  portMapping?: boolean
  capacity?: number
  disk?: DiskSpec[]
  indexDir?: string
  /** Upload limits towards other nodes. */
  lend?: EgressLimits
  /** Bytes per second; 0 for no limit. */
  uploadRate?: number
  zone?: string
  name?: string
  mdns?: boolean
  s3?: boolean
  s3Port?: number
  s3Domain?: string[]
  s3StaleReads?: boolean
  trustedProxy?: string[]
  accessLog?: string
  maxOffline?: number
  repairDelay?: number
  /** Bytes per second; 0 for no limit. */
  repairRate?: number
  /** Recipients of alerts. */
  notifyUrl?: string
  notifyCommand?: string
  notifyMail?: string
  notifyDesktop?: boolean
}

export const SETTINGS_FILE = 'cairn.toml'

interface Kind<T> {
  kind: string
  /** The parsed value. Undefined if it has the wrong type. */
  read(value: unknown): T | undefined
}

const text: Kind<string> = { kind: 'text', read: (value) => (typeof value === 'string' ? value : undefined) }
const flag: Kind<boolean> = {
  kind: 'true or false',
  read: (value) => (typeof value === 'boolean' ? value : undefined)
}

const isMail = (value: unknown): value is string =>
  typeof value === 'string' && /^[^\s,]+@[^\s,]+$/.test(value)

function texts(each: (value: string) => string = (value) => value): Kind<string[]> {
  return {
    kind: 'a list of strings',
    read(value) {
      const list = typeof value === 'string' ? [value] : value
      if (!Array.isArray(list) || !list.every((item) => typeof item === 'string')) return undefined
      return list.map(each)
    }
  }
}

function integer(what: string, range: { least: number; most: number }): Kind<number> {
  return {
    kind: 'a whole number',
    read: (value) => (typeof value === 'number' ? parseCount(String(value), what, range) : undefined)
  }
}

function textKind<T>(kind: string, read: (value: string) => T): Kind<T> {
  return { kind, read: (value) => (typeof value === 'string' ? read(value) : undefined) }
}

const serverAddress: Kind<FilesAddress | false> = {
  kind: 'true, a port, or an address such as "0.0.0.0:7490"',
  read(value) {
    if (value === false) return false
    const text = value === true || typeof value === 'number' ? String(value) : value
    return typeof text === 'string' ? parseFilesAddress(text) : undefined
  }
}

/** The parser of each setting, by its camel-case field name. */
const KEYS: { [K in keyof Required<Settings>]: Kind<Required<Settings>[K]> } = {
  node: texts(),
  timeout: textKind('a duration such as "30s"', parseDuration),
  trust: texts(),
  replicas: integer('a number of replicas', { least: 1, most: REPLICAS_MAX }),
  encrypt: flag,
  listen: {
    kind: 'a port, an address, or a list of strings',
    read: (value) =>
      texts()
        .read(typeof value === 'number' ? `${value}` : value)
        ?.flatMap(parseListen)
  },
  advertise: texts(parseAdvertise),
  seed: texts(parseSeed),
  port: integer('a port', { least: 0, most: 65_535 }),
  host: textKind('an address such as "192.168.1.7"', parseHost),
  hostname: texts(parseHostname),
  tls: flag,
  tlsCert: text,
  tlsKey: text,
  freeReads: flag,
  files: serverAddress,
  links: serverAddress,
  origin: texts(),
  bulkPort: integer('a port', { least: 0, most: 65_535 }),
  portMapping: flag,
  lend: {
    kind: 'a size and a time such as "50GB/day", a list of them, or "none"',
    read: (value) => texts().read(value)?.reduce(addEgressLimit, {})
  },
  uploadRate: textKind('a rate such as "5Mbit/s"', parseRate),
  capacity: {
    kind: 'a size such as "200GB", or 0',
    read: (value) => (value === 0 ? 0 : typeof value === 'string' ? parseSize(value) : undefined)
  },
  disk: {
    kind: 'a list of folders such as "/mnt/disk1" or "/mnt/disk1:4TB"',
    read: (value) => texts().read(value)?.map(parseDisk)
  },
  indexDir: textKind('a folder', withHome),
  zone: text,
  name: text,
  mdns: flag,
  s3: flag,
  s3Domain: texts(parseHostname),
  s3StaleReads: flag,
  trustedProxy: texts(parseAddressRange),
  accessLog: text,
  s3Port: integer('a port', { least: 0, most: 65_535 }),
  maxOffline: textKind('a duration such as "3d"', parseMaxOffline),
  repairDelay: textKind('a duration such as "15s"', parseDuration),
  repairRate: textKind('a rate such as "20MB/s"', parseRate),
  notifyUrl: {
    kind: 'an address such as "https://example.org/hook"',
    read: (value) => (typeof value === 'string' && isWebhookUrl(value) ? value : undefined)
  },
  notifyCommand: text,
  notifyDesktop: flag,
  notifyMail: { kind: 'a mail address', read: (value) => (isMail(value) ? value : undefined) }
}

/** The kebab-case key of a field, as written in the file. */
export const keyOf = (field: string): string => field.replace(/[A-Z]/g, (char) => `-${char.toLowerCase()}`)

const FIELDS = new Map(Object.keys(KEYS).map((field) => [keyOf(field), field as keyof Settings]))

/** @throws CairnError BAD_CONFIG with the file, the key and the expected type */
export function parseSettings(toml: string, file: string): Settings {
  const settings: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(parseToml(toml, file))) {
    const field = FIELDS.get(key)
    if (field === undefined) {
      const suggestion = nearest(key, [...FIELDS.keys()])
      throw new CairnError('BAD_CONFIG', `unknown key "${key}" in ${file}`, {
        hint:
          suggestion === undefined
            ? `known keys: ${[...FIELDS.keys()].join(', ')}`
            : `did you mean "${suggestion}"?`
      })
    }
    settings[field] = readValue(field, value, file)
  }
  return settings
}

function readValue(field: keyof Settings, value: unknown, file: string): unknown {
  const kind: Kind<unknown> = KEYS[field]
  try {
    const read = kind.read(value)
    if (read !== undefined) return read
  } catch (cause) {
    const hint = CairnError.is(cause) ? cause.shellHint : undefined
    throw new CairnError('BAD_CONFIG', `${keyOf(field)} in ${file}: ${(cause as Error).message}`, {
      cause,
      ...(hint === undefined ? {} : { hint })
    })
  }
  throw new CairnError('BAD_CONFIG', `${keyOf(field)} in ${file} must be ${kind.kind}`, {
    hint: `correct or remove the line`
  })
}

function parseToml(toml: string, file: string): Record<string, unknown> {
  try {
    return parse(toml)
  } catch (cause) {
    const where = cause instanceof TomlError ? ` at line ${cause.line}, column ${cause.column}` : ''
    throw new CairnError('BAD_CONFIG', `${file} is not valid TOML${where}`, {
      cause,
      hint: 'the syntax is: key = "value"'
    })
  }
}

/** The settings of a data directory; empty if it has no file. */
export async function readSettings(home: string): Promise<Settings> {
  const file = join(home, SETTINGS_FILE)
  const toml = await ifExists(readText(file))
  return toml === undefined ? {} : parseSettings(toml, file)
}
