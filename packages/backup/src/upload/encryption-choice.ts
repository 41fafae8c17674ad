/**
 * Encryption choice for a write. Precedence: the flag, the current state of the name, `cairn.toml`, then the
 * kind of network. In a private network, a new backup is encrypted if the user has noted the recovery phrase.
 * A name with encrypted content is never downgraded without `--no-encrypt`.
 */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { isNameEncrypted } from '@cairn/client/internal'
import { BACKUP_SETTINGS, backupReportOf, CairnError, isPersonal, safe } from '@cairn/core'
import type { Context, Reporter } from '../api/context.ts'
import { remainsOfBackup } from '../states/partial.ts'

/** Creates the key on first use, and warns before anything is encrypted that its loss is final. */
export async function needSecret({
  createSecret,
  reporter
}: Pick<Context, 'createSecret'> & { reporter: Pick<Reporter, 'warn'> }): Promise<void> {
  if (!(await createSecret())) return
  reporter.warn(
    'created a new encryption key. Write down its 24-word recovery phrase: cairn key phrase\n' +
      '  If you lose it, your encrypted data is lost too.'
  )
}

/** Whether new content is encrypted. If so, the key exists afterwards. */
export async function encrypts(context: Context, requested: boolean | undefined): Promise<boolean> {
  const isNeeded = requested ?? isPersonal((await (await context.client()).node()).network)
  if (isNeeded) await needSecret(context)
  return isNeeded
}

export interface EncryptionChoice {
  encrypt: boolean
  /** True if this write is the first encrypted one under a name that has plain content. */
  isNewlyEncrypted: boolean
}

interface Write {
  name?: string | undefined
  encrypt?: boolean | undefined
  isBackup?: boolean | undefined
}

/** @throws CairnError WRONG_SECRET if the name is encrypted and this data directory has no key */
export async function encryptionFor(
  context: Context,
  { name, encrypt: flag, isBackup = false }: Write
): Promise<EncryptionChoice> {
  const before = name === undefined || flag === false ? undefined : await wasEncrypted(context, name, flag)
  if (before !== true || flag !== undefined) {
    const requested = flag ?? context.defaults.encrypt
    const mayBeNewBackup = isBackup && name !== undefined && before === undefined && requested === undefined
    const encrypt =
      (await encrypts(context, requested)) || (mayBeNewBackup && (await encryptsIfNew(context, name)))
    return { encrypt, isNewlyEncrypted: encrypt && before === false }
  }
  if ((await context.secret()) !== undefined) return { encrypt: true, isNewlyEncrypted: false }
  throw new CairnError('WRONG_SECRET', `${safe(name ?? '')} is encrypted, and this machine has no key`, {
    hint: 'restore the key with cairn key recover, or add --no-encrypt to store it unencrypted'
  })
}

/** A backup that has states stays as it is, also after the removal of its name. */
async function encryptsIfNew(context: Context, name: string): Promise<boolean> {
  const { states, hasPartial } = await remainsOfBackup(await context.client(), name, context.signal)
  if (states > 0 || hasPartial) return false
  return (await context.isPhraseConfirmed?.()) || ((await context.offerEncryption?.()) ?? false)
}

async function wasEncrypted(
  context: Context,
  name: string,
  flag: true | undefined
): Promise<boolean | undefined> {
  const client = await context.client()
  try {
    return await isNameEncrypted(
      { refs: client.refs, isEncrypted: client.content.isEncrypted },
      name,
      context.signal
    )
  } catch (error) {
    if (!CairnError.is(error, 'NO_PROVIDER')) throw error
    if (flag) return undefined // content that is lost must not prevent a new put
    const ref = await client.refs.get(name, { signal: context.signal })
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
