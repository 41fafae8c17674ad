/** Applies a fork of the credentials to their bucket (`refs/rules/credential-merge.ts` in the core). */
import { type Page, type PageOptions, pageOf, type StoredObject } from '@cairn/blocks'
import { CREDENTIAL_PREFIXES, isUnreadable, KEYS_BUCKET, mergeCredentials } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Buckets } from '../api/buckets.ts'
import { type LossScanDeps, withLossScan } from '../names/loss-scan.ts'
import { CREDENTIALS_MAX } from './credential-store.ts'

type CredentialForksDeps = LossScanDeps

/** Repeating it changes nothing. @throws CairnError UNREACHABLE if an offline node may have missing blocks */
export function mergeCredentialFork(shell: CredentialForksDeps, buckets: Buckets, root: CID): Promise<void> {
  return withLossScan(shell, {}, async (scan) => {
    await scan.add([root])
    if (scan.count() > 0)
      shell.log(
        'warn',
        'a fork of the S3 keys and tokens has lost blocks: check cairn s3 keys ls and token ls'
      )
    const forked = await entriesOf((options) =>
      pageOf(root, (cid) => shell.reads.get(cid), options).catch((error: unknown) => {
        if (!isUnreadable(error) || scan.count() === 0) throw error
        return { entries: [], more: false }
      })
    )
    await buckets.create(KEYS_BUCKET, { encrypt: false })
    const { add, remove, skipped } = mergeCredentials(
      await entriesOf((await buckets.snapshot(KEYS_BUCKET)).page),
      forked.filter(({ cid }) => !scan.isLost(cid))
    )
    for (const { key, etag } of remove) await buckets.change(KEYS_BUCKET, [{ key, ifMatch: etag }])
    for (const { key, ...object } of add)
      await buckets.change(KEYS_BUCKET, [{ key, object, ifNoneMatch: '*' }])
    if (skipped.length > 0)
      shell.log(
        'warn',
        `S3 keys or tokens not restored from a fork, as they may have been revoked: ${skipped.join(', ')}`
      )
  })
}

async function entriesOf(page: (options: PageOptions) => Promise<Page>): Promise<StoredObject[]> {
  const all: StoredObject[] = []
  for (const prefix of CREDENTIAL_PREFIXES) {
    for (let after: string | undefined = ''; after !== undefined;) {
      const { entries, more }: Page = await page({ prefix, limit: CREDENTIALS_MAX, ...(after && { after }) })
      all.push(...entries.filter((entry) => 'key' in entry))
      after = more ? all.at(-1)?.key : undefined
    }
  }
  return all
}
