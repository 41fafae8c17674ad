/**
 * Encryption choice for a write. Precedence: the flag, the current state of the name, `cairn.toml`, then the
 * kind of network. A name with encrypted content is never downgraded without `--no-encrypt`.
 */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { BACKUP_SETTINGS, backupReportOf, CairnError } from '@cairn/core'
import { isPersonal } from '@cairn/core/internal'
import type { Command } from 'commander'
import { safe } from '../output/format.ts'
import { needSecret, readSecret } from './secret.ts'
import { type Session, setting } from './session.ts'

/** Creates the encryption key if the answer is yes and there is none yet. */
export async function encrypts(session: Session, command: Command): Promise<boolean> {
  return await withKey(session, setting(session, command, 'encrypt'))
}

async function withKey(session: Session, requested: boolean | undefined): Promise<boolean> {
  const isNeeded = requested ?? isPersonal((await (await session.client()).node()).network)
  if (isNeeded) await needSecret(session.home, session.out)
  return isNeeded
}

export interface EncryptionChoice {
  encrypt: boolean
  /** True if this write is the first encrypted one under a name that has plain content. */
  isNewlyEncrypted: boolean
}

/** @throws CairnError WRONG_SECRET if the name is encrypted and this data directory has no key */
export async function encryptionFor(
  session: Session,
  { name, encrypt: flag }: { name?: string | undefined; encrypt?: boolean | undefined }
): Promise<EncryptionChoice> {
  const before = name === undefined || flag === false ? undefined : await isNameEncrypted(session, name, flag)
  if (before !== true || flag !== undefined) {
    const encrypt = await withKey(session, flag ?? session.settings.encrypt)
    return { encrypt, isNewlyEncrypted: encrypt && before === false }
  }
  if ((await readSecret(session.home)) !== undefined) return { encrypt: true, isNewlyEncrypted: false }
  throw new CairnError('WRONG_SECRET', `${safe(name ?? '')} is encrypted, and this machine has no key`, {
    hint: 'restore the key with cairn key recover, or add --no-encrypt to store it unencrypted'
  })
}

async function isNameEncrypted(
  session: Session,
  name: string,
  flag: true | undefined
): Promise<boolean | undefined> {
  const client = await session.client()
  try {
    return (await client.nameState(name, { signal: session.signal }))?.encrypted
  } catch (error) {
    if (!CairnError.is(error, 'NO_PROVIDER')) throw error
    if (flag) return undefined // content that is lost must not prevent a new put
    const ref = await client.refs.get(name, { signal: session.signal })
    // A backup's settings are encrypted exactly if its files are.
    const settings = ref.metadata[`${BACKUP_SETTINGS}0`]
    if (ref.hiddenAs !== undefined || settings?.startsWith(HIDDEN_PREFIX)) return true
    if (settings !== undefined && backupReportOf(ref) !== undefined) return undefined
    throw new CairnError('NO_PROVIDER', `cannot tell whether ${safe(name)} is encrypted: ${error.message}`, {
      cause: error,
      hint: 'add --encrypt or --no-encrypt'
    })
  }
}
