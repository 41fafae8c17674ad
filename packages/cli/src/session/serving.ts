/**
 * Settings of a node's servers, and their memory in `serving.json`. A flag is remembered, so that a restart
 * without arguments serves the same. Precedence: flag, environment, `cairn.toml`, an earlier start's flag.
 */
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ifExists, replaceFile } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import type { Settings } from './settings.ts'

const FILE = 'serving.json'
const VERSION = 1
/** These decide together, so they are always taken from one source. */
const TLS = ['tls', 'tlsCert', 'tlsKey'] as const
const PATHS = ['tlsCert', 'tlsKey', 'accessLog'] as const
export const SERVING = [
  ...TLS,
  'host',
  'hostname',
  'port',
  'files',
  'links',
  's3',
  's3Port',
  's3Domain',
  'trustedProxy',
  'accessLog'
] as const

/** `false` turns a setting off, whatever the later sources say. */
export type ServingSettings = { [K in (typeof SERVING)[number]]?: Required<Settings>[K] | false }

export interface CertificateFiles {
  certFile: string
  keyFile: string
}

export interface ServingPlan
  extends Pick<Settings, 'host' | 'hostname' | 'port' | 's3' | 's3Port' | 's3Domain' | 'trustedProxy'> {
  files?: Exclude<Settings['files'], false | undefined>
  links?: Exclude<Settings['links'], false | undefined>
  accessLog?: string
  tls?: CertificateFiles | 'self-signed'
}

/** The serving settings among others, with paths resolved against `folder`. */
export function servingIn(all: ServingSettings, folder: string): ServingSettings {
  // An empty value counts as unset, and so does not turn TLS off.
  const set = SERVING.filter((key) => all[key] !== undefined && all[key] !== '')
  const own: ServingSettings = Object.fromEntries(set.map((key) => [key, all[key]]))
  for (const key of PATHS) if (own[key]) own[key] = resolve(folder, own[key])
  return own
}

/** Merges sources, of which earlier ones win. */
export function mergeServing(...sources: readonly ServingSettings[]): ServingSettings {
  const merged: ServingSettings = {}
  for (const source of sources.toReversed()) {
    if (TLS.some((key) => key in source)) for (const key of TLS) delete merged[key]
    Object.assign(merged, source)
  }
  return merged
}

/** @throws CairnError BAD_CONFIG for half a certificate */
export function servingPlan(settings: ServingSettings): ServingPlan {
  const { tls, tlsCert: certFile, tlsKey: keyFile, ...others } = settings
  const plan = withoutOff(others) as Omit<ServingPlan, 'tls'>
  if (tls === false || !(tls || certFile || keyFile)) return plan
  if (certFile && keyFile) return { ...plan, tls: { certFile, keyFile } }
  if (!certFile && !keyFile) return { ...plan, tls: 'self-signed' }
  throw new CairnError('BAD_CONFIG', 'a TLS certificate and its key must be given together', {
    hint: 'give both --tls-cert and --tls-key, or only --tls for a self-signed certificate'
  })
}

function withoutOff(settings: ServingSettings): ServingSettings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== false))
}

/** @throws CairnError BAD_CONFIG, because ignoring the file could turn TLS off */
export async function readServing(home: string): Promise<ServingSettings> {
  const path = join(home, FILE)
  const text = await ifExists(readFile(path, 'utf8'))
  if (text === undefined) return {}
  try {
    const { version, ...settings } = JSON.parse(text) as ServingSettings & { version: unknown }
    if (version !== VERSION) throw new Error(`version ${version} is not known`)
    return servingIn(settings, home)
  } catch (cause) {
    throw new CairnError('BAD_CONFIG', `cannot read ${path}: ${(cause as Error).message}`, {
      cause,
      hint: 'delete it, and give the options for S3, TLS and addresses again'
    })
  }
}

/** Adds the flags of a successful start to those remembered. */
export async function rememberServing(home: string, flags: ServingSettings): Promise<void> {
  const before = await readServing(home)
  const after = withoutOff(
    mergeServing(flags.tls === false ? { ...flags, tlsCert: false, tlsKey: false } : flags, before)
  )
  if (isDeepStrictEqual(after, before)) return
  await replaceFile(join(home, FILE), `${JSON.stringify({ version: VERSION, ...after })}\n`, { flush: true })
}
