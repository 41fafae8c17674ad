/**
 * The source of an import, from flags, the AWS_* variables and the AWS CLI's files, in that order. Nothing
 * else is consulted: neither an instance's metadata, nor a credential process.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { ifExists, readText } from '@cairn/blocks/node'
import type { ImportSource } from '@cairn/client'
import { CairnError, omitUndefined } from '@cairn/core'

export interface SourceFlags {
  endpoint?: string
  region?: string
  profile?: string
  caBundle?: string
  accessKeyId?: string
  secretAccessKey?: string
}

type Profile = Record<string, string>

/** @throws CairnError BAD_CONFIG */
export async function sourceOf(bucket: string, flags: SourceFlags, env = process.env): Promise<ImportSource> {
  const variable = (name: string): string | undefined => env[`AWS_${name}`]?.trim() || undefined
  const name = flags.profile ?? variable('PROFILE')
  const profile = await readProfile(name, variable)
  const ofEnvironment = {
    accessKeyId: variable('ACCESS_KEY_ID'),
    secretAccessKey: variable('SECRET_ACCESS_KEY'),
    sessionToken: variable('SESSION_TOKEN')
  }
  const ofProfile = {
    accessKeyId: profile.aws_access_key_id,
    secretAccessKey: profile.aws_secret_access_key,
    sessionToken: profile.aws_session_token
  }
  // As in the AWS CLI, --profile overrides the variables, and AWS_PROFILE does not.
  const candidates: ((SourceFlags & { sessionToken?: string | undefined }) | typeof ofProfile)[] = [
    flags,
    ...(flags.profile === undefined ? [ofEnvironment] : []),
    ofProfile
  ]
  const { accessKeyId, secretAccessKey, sessionToken } = candidates.find((one) => one.accessKeyId) ?? {}
  if (!accessKeyId || !secretAccessKey) throw noCredentials(profile)
  const endpoint =
    flags.endpoint ??
    variable('ENDPOINT_URL_S3') ??
    variable('ENDPOINT_URL') ??
    profile['s3.endpoint_url'] ??
    profile.endpoint_url
  const caPath = flags.caBundle ?? variable('CA_BUNDLE') ?? profile.ca_bundle
  const optional = {
    sessionToken,
    endpoint: endpoint === undefined ? undefined : checkEndpoint(endpoint),
    region: flags.region ?? variable('REGION') ?? variable('DEFAULT_REGION') ?? profile.region,
    ca: caPath === undefined ? undefined : await readText(caPath)
  }
  return { bucket, accessKeyId, secretAccessKey, ...omitUndefined(optional) }
}

async function readProfile(name: string | undefined, variable: (name: string) => string | undefined) {
  const read = async (path: string) => parseIni((await ifExists(readText(path))) ?? '')
  const config = await read(variable('CONFIG_FILE') ?? join(homedir(), '.aws', 'config'))
  const secrets = await read(variable('SHARED_CREDENTIALS_FILE') ?? join(homedir(), '.aws', 'credentials'))
  const wanted = name ?? 'default'
  const settings = config.get(`profile ${wanted}`) ?? config.get(wanted)
  if (name !== undefined && settings === undefined && !secrets.has(name)) {
    throw new CairnError('BAD_CONFIG', `there is no AWS profile ${name}`, {
      hint: 'check its name in ~/.aws/config and ~/.aws/credentials'
    })
  }
  return { ...config.get(`services ${settings?.services}`), ...settings, ...secrets.get(wanted) }
}

/** The sections by name. A setting that is indented below an empty one, such as `s3 =`, is `s3.NAME`. */
function parseIni(text: string): Map<string, Profile> {
  const sections = new Map<string, Profile>()
  let section: Profile = {}
  let parent: { name: string; indent: number } | undefined
  for (const line of text.split(/\r?\n/)) {
    const heading = /^\s*\[([^\]]*)\]/.exec(line)?.[1]?.trim().replace(/\s+/, ' ')
    const [, spaces = '', name, value = ''] = /^(\s*)(\w+)\s*=\s*(.*?)\s*$/.exec(line) ?? []
    if (heading !== undefined) {
      section = sections.get(heading) ?? {}
      sections.set(heading, section)
      parent = undefined
    } else if (name === undefined) continue
    else if (parent !== undefined && spaces.length > parent.indent) section[`${parent.name}.${name}`] = value
    else {
      parent = value === '' ? { name, indent: spaces.length } : undefined
      if (value !== '') section[name.toLowerCase()] = value
    }
  }
  return sections
}

function checkEndpoint(text: string): string {
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return text
  throw new CairnError('BAD_CONFIG', `the endpoint ${text} is not a URL`, {
    hint: 'write it like this: --endpoint https://minio.example.org:9000'
  })
}

function noCredentials(profile: Profile): CairnError {
  const isIndirect = Object.keys(profile).some((name) => /^(sso_|role_arn|credential_process)/.test(name))
  return new CairnError('BAD_CONFIG', 'there is no access key and secret for the source', {
    hint: isIndirect
      ? 'the profile has no key; first run: eval "$(aws configure export-credentials --format env)"'
      : 'give --access-key ID or --profile NAME, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
  })
}
