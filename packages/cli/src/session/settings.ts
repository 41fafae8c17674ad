/**
 * `cairn.toml` in the home: what a person would otherwise type each time. A flag wins over the
 * environment (`CAIRN_…`), that over this file, and this over the defaults. An unknown key or a value
 * of the wrong kind is an error: a setting that silently does nothing is worse than none.
 */
import { join } from 'node:path'
import { CairnError, nearest, REPLICAS_MAX } from '@cairn/core'
import { parse, TomlError } from 'smol-toml'
import {
  type FilesAddress,
  type LendingLimits,
  parseCount,
  parseDuration,
  parseFilesAddress,
  parseHost,
  parseLending,
  parseListen,
  parseSize
} from './parse.ts'
import { ifThere, readText } from './text-file.ts'

export interface Settings {
  /** The URLs of the nodes that commands talk to. */
  node?: string[]
  timeout?: number
  replicas?: number
  /** Whether puts encrypt. */
  encrypt?: boolean
  listen?: string[]
  port?: number
  host?: string
  freeReads?: boolean
  files?: FilesAddress
  /** Pages elsewhere that may call the node. */
  origin?: string[]
  bulkPort?: number
  capacity?: number
  /** How much of the line other members get. */
  lend?: LendingLimits
  zone?: string
  name?: string
  mdns?: boolean
  s3?: boolean
  s3Port?: number
  repairDelay?: number
  /** Who is told when something is wrong. */
  notifyUrl?: string
  notifyCommand?: string
  notifyMail?: string
}

export const SETTINGS_FILE = 'cairn.toml'

interface Kind<T> {
  kind: string
  /** The value. Undefined if it is of another kind. */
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
    kind: 'a list of texts',
    read(value) {
      const list = typeof value === 'string' ? [value] : value
      if (!Array.isArray(list) || !list.every((item) => typeof item === 'string')) return undefined
      return list.map(each)
    }
  }
}

function whole(what: string, range: { least: number; most: number }): Kind<number> {
  return {
    kind: 'a whole number',
    read: (value) => (typeof value === 'number' ? parseCount(String(value), what, range) : undefined)
  }
}

function worded<T>(kind: string, read: (value: string) => T): Kind<T> {
  return { kind, read: (value) => (typeof value === 'string' ? read(value) : undefined) }
}

/** Every key as it is written in the file. The field is the same in camel case. */
const KEYS: { [K in keyof Required<Settings>]: Kind<Required<Settings>[K]> } = {
  node: texts(),
  timeout: worded('a duration such as "30s"', parseDuration),
  replicas: whole('a number of replicas', { least: 1, most: REPLICAS_MAX }),
  encrypt: flag,
  listen: texts(parseListen),
  port: whole('a port', { least: 0, most: 65_535 }),
  host: worded('an address such as "192.168.1.7"', parseHost),
  freeReads: flag,
  files: {
    kind: 'true, a port, or an address such as "0.0.0.0:7490"',
    read(value) {
      const text = value === true || typeof value === 'number' ? String(value) : value
      return typeof text === 'string' ? parseFilesAddress(text) : undefined
    }
  },
  origin: texts(),
  bulkPort: whole('a port', { least: 0, most: 65_535 }),
  lend: {
    kind: 'a size and a time such as "50GB/day", or a list of them',
    read: (value) => {
      const list = texts().read(value)
      return list === undefined ? undefined : parseLending(list)
    }
  },
  capacity: worded('a size such as "200GB"', parseSize),
  zone: text,
  name: text,
  mdns: flag,
  s3: flag,
  s3Port: whole('a port', { least: 0, most: 65_535 }),
  repairDelay: worded('a duration such as "15s"', parseDuration),
  notifyUrl: {
    kind: 'an address such as "https://example.org/hook"',
    read: (value) =>
      typeof value === 'string' && /^https?:/.test(value) && URL.canParse(value) ? value : undefined
  },
  notifyCommand: text,
  notifyMail: { kind: 'a mail address', read: (value) => (isMail(value) ? value : undefined) }
}

/** As it is written in the file. */
export const keyOf = (field: string): string => field.replace(/[A-Z]/g, (char) => `-${char.toLowerCase()}`)

const FIELDS = new Map(Object.keys(KEYS).map((field) => [keyOf(field), field as keyof Settings]))

/** @throws CairnError BAD_CONFIG that names the file, the key and what it would take. */
export function parseSettings(toml: string, file: string): Settings {
  const settings: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(parseToml(toml, file))) {
    const field = FIELDS.get(key)
    if (field === undefined) {
      const meant = nearest(key, [...FIELDS.keys()])
      throw new CairnError('BAD_CONFIG', `unknown key "${key}" in ${file}`, {
        hint:
          meant === undefined ? `known keys: ${[...FIELDS.keys()].join(', ')}` : `did you mean "${meant}"?`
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
    hint: `correct it, or take the line out`
  })
}

function parseToml(toml: string, file: string): Record<string, unknown> {
  try {
    return parse(toml)
  } catch (cause) {
    const where = cause instanceof TomlError ? ` at line ${cause.line}, column ${cause.column}` : ''
    throw new CairnError('BAD_CONFIG', `${file} is not valid TOML${where}`, {
      cause,
      hint: 'a line reads: key = "value"'
    })
  }
}

/** The settings of a home; none when it has no file. */
export async function readSettings(home: string): Promise<Settings> {
  const file = join(home, SETTINGS_FILE)
  const toml = await ifThere(readText(file))
  return toml === undefined ? {} : parseSettings(toml, file)
}
