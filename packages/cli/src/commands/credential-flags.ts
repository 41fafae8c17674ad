/** The flags and table columns that tokens and S3 keys have in common. */
import { omitUndefined } from '@cairn/core'
import type { Command } from 'commander'
import { momentText, safe } from '../output/format.ts'
import { parseExpires } from '../session/parse.ts'

interface Credential {
  label?: string
  expiresMs?: number
  lastUsedMs?: number
}

export function credentialFlags(command: Command): Command {
  return command
    .option('--label <TEXT>', 'who uses it, e.g. "photo app"')
    .option('--expires <TIME>', 'lifetime, e.g. 7d (default: until removed)', parseExpires)
}

export function credentialRequest(command: Command): { label?: string; lifetimeMs?: number } {
  const { label, expires } = command.opts<{ label?: string; expires?: number }>()
  return omitUndefined({ label, lifetimeMs: expires })
}

export const CREDENTIAL_COLUMNS = ['VALID', 'LAST USED', 'LABEL']

export function credentialCells(credential: Credential): string[] {
  const { lastUsedMs, label = '' } = credential
  return [validityText(credential), lastUsedMs === undefined ? '-' : momentText(lastUsedMs), safe(label)]
}

export function validityText({ expiresMs }: Credential): string {
  if (expiresMs === undefined) return 'until removed'
  return `${expiresMs > Date.now() ? 'until' : 'expired'} ${momentText(expiresMs)}`
}
