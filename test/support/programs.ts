/** Other programs as clients of a node, without the settings of the user who runs the tests. */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { S3Key } from '@cairn/client'

/** Deadline for one client run on a busy machine. */
export const RUN_MS = 120_000

export interface S3Access {
  endpoint: string
  key: S3Key
  /** A directory without configuration files. */
  folder: string
}

export const lacks = (program: string, debian = program): boolean => {
  const isMissing = spawnSync(program, ['--version']).error !== undefined
  if (isMissing) console.log(`SKIPPED: there is no ${program} (install Debian's ${debian})`)
  return isMissing
}

export async function run(
  program: string,
  args: readonly string[],
  env: Record<string, string>
): Promise<string> {
  // Drop the user's settings: AWS_CA_BUNDLE alone stops rclone 1.60 from using any S3 service.
  const own = Object.entries(process.env).filter(([name]) => !/^(AWS|RCLONE|RESTIC)_|_proxy$/i.test(name))
  const options = {
    env: { ...Object.fromEntries(own), ...env },
    timeout: RUN_MS,
    maxBuffer: 64 * 1024 * 1024
  }
  return (await promisify(execFile)(program, args, options)).stdout
}

/** The remote is called `cairn`. */
export function runRclone({ endpoint, key, folder }: S3Access, args: readonly string[]): Promise<string> {
  return run('rclone', args, {
    RCLONE_CONFIG: join(folder, 'rclone.conf'),
    RCLONE_CONFIG_CAIRN_TYPE: 's3',
    RCLONE_CONFIG_CAIRN_PROVIDER: 'Other',
    RCLONE_CONFIG_CAIRN_ENDPOINT: endpoint,
    RCLONE_CONFIG_CAIRN_ACCESS_KEY_ID: key.id,
    RCLONE_CONFIG_CAIRN_SECRET_ACCESS_KEY: key.secret
  })
}

export function runAws(
  { endpoint, key, folder }: S3Access,
  args: readonly string[],
  env: Record<string, string> = {}
): Promise<string> {
  return run('aws', args, {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'cairn',
    AWS_ACCESS_KEY_ID: key.id,
    AWS_SECRET_ACCESS_KEY: key.secret,
    AWS_CONFIG_FILE: join(folder, 'none'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder, 'none'),
    AWS_EC2_METADATA_DISABLED: 'true',
    ...env
  })
}
