/** The certificates that commands trust: `--trust`, else CAIRN_TRUST, else `trust` in `cairn.toml`. */
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { CairnError } from '@cairn/core'
import type { Settings } from './settings.ts'

const FINGERPRINT = /^\s*(sha-?256( fingerprint)?[\s:=]*)?([0-9a-f]{2}[\s:]*){32}$/i

/** Fingerprints, and the contents of certificate files. @throws CairnError BAD_CONFIG */
export function readTrusted({
  flags,
  settings,
  home
}: {
  flags: string[] | undefined
  settings: Settings
  home: string
}): Promise<string[]> {
  const { CAIRN_TRUST: variable } = process.env
  const typed = flags ?? (variable ? variable.split(',') : undefined)
  const read = async (text: string): Promise<string> => {
    if (FINGERPRINT.test(text)) return text
    const hint = 'give a PEM file, or all 64 digits of the SHA-256 fingerprint that the node printed'
    const pem = await readFile(resolve(typed ? '.' : home, text.trim()), 'utf8').catch((cause) => {
      throw new CairnError('BAD_CONFIG', `cannot read the certificate ${text}: ${cause.code}`, {
        cause,
        hint
      })
    })
    if (pem.includes('-----BEGIN CERTIFICATE-----')) return pem
    throw new CairnError('BAD_CONFIG', `${text} is not a PEM certificate`, { hint })
  }
  return Promise.all((typed ?? settings.trust ?? []).map(read))
}
