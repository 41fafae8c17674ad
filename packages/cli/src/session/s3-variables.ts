/** The S3 key and buckets that the environment requests. No message contains a key's id or secret. */

import { readText } from '@cairn/blocks/node'
import { CairnError, isBucketName } from '@cairn/core'

export const ACCESS_KEY = 'CAIRN_S3_ACCESS_KEY'
export const SECRET_KEY = 'CAIRN_S3_SECRET_KEY'
export const BUCKETS = 'CAIRN_S3_BUCKETS'
const DEFAULTS = 'CAIRN_S3_DEFAULTS'
/** Each readiness check reads every one from its quorum. */
const BUCKETS_MAX = 100

export interface S3Variables {
  key: { id: string; secret: string } | undefined
  buckets: readonly string[]
  /** The server whose default settings new buckets get. */
  defaults?: 'minio'
}

/** Undefined if none of the variables is set. @throws CairnError BAD_CONFIG */
export async function readS3Variables(env: NodeJS.ProcessEnv): Promise<S3Variables | undefined> {
  const [id, secret] = [await readVariable(env, ACCESS_KEY), await readVariable(env, SECRET_KEY)]
  const defaults = env[DEFAULTS]
  if (!(id || secret || env[BUCKETS] || defaults)) return undefined
  if (defaults && defaults !== 'minio')
    throw badConfig(`${DEFAULTS} has the unknown value ${JSON.stringify(defaults)}`, 'use minio, or unset it')
  const { KEY_ID, KEY_SECRET } = await import('@cairn/gateway')
  if (!id !== !secret)
    throw badConfig(`${id ? SECRET_KEY : ACCESS_KEY} is not set`, 'set both the access key and its secret')
  if (id && !KEY_ID.test(id.value)) {
    const hint = 'use 3 to 128 ASCII characters, without spaces, commas, equals signs or a leading private/'
    throw badConfig(`${id.source} does not give a valid access key`, hint)
  }
  if (secret && !KEY_SECRET.test(secret.value))
    throw badConfig(`${secret.source} does not give a valid secret`, 'use 8 to 256 characters on one line')
  const buckets = [...new Set(env[BUCKETS]?.match(/[^\s,]+/g))]
  const invalid = buckets.find((name) => !isBucketName(name))
  if (invalid !== undefined) {
    const hint = 'use 3 to 63 lower-case letters, digits, dots or hyphens, and commas between the names'
    throw badConfig(`${BUCKETS}: ${JSON.stringify(invalid)} is not a valid bucket name`, hint)
  }
  if (buckets.length > BUCKETS_MAX)
    throw badConfig(
      `${BUCKETS} has more than ${BUCKETS_MAX} names`,
      'create the others with cairn s3 bucket NAME'
    )
  return {
    key: id && secret && { id: id.value, secret: secret.value },
    buckets,
    ...(defaults === 'minio' && { defaults })
  }
}

/** The value of NAME, or the line in the file that NAME_FILE gives, without the white space around it. */
async function readVariable(env: NodeJS.ProcessEnv, name: string) {
  const source = `${name}_FILE`
  const [value, path] = [env[name], env[source]]
  if (!path) return value ? { source: name, value } : undefined
  if (value) throw badConfig(`both ${name} and ${source} are set`, 'unset one of them')
  const text = await readText(path).catch(({ code }: NodeJS.ErrnoException) => {
    // The path is left out, because it may be the secret in the wrong variable.
    throw badConfig(`cannot read the file of ${source} (${code})`, 'check its path and its permissions')
  })
  return { source, value: text.trim() }
}

function badConfig(message: string, hint: string): CairnError {
  return new CairnError('BAD_CONFIG', message, { hint })
}
