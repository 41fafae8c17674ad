/** `cairn import`: has the node copy a bucket from another S3 server, and reports what it could not copy. */

import { readFile } from 'node:fs/promises'
import { createContent } from '@cairn/backup'
import type { ImportFinding, ImportProgress } from '@cairn/client'
import { CairnError, omitUndefined, rateWindow } from '@cairn/core'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { count, duration, plural, rate, safe, size } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { bar } from '../output/progress.ts'
import { type SourceFlags, sourceOf } from '../session/aws-config.ts'
import { readHidden } from '../session/hidden-input.ts'
import { act, type Program, type Session, setting } from '../session/session.ts'

/** Interval of the progress lines in a log, ms. */
const LOG_INTERVAL_MS = 30_000

/** The size of an AES-256 key. */
const CUSTOMER_KEY_BYTES = 32

const RESUME = 'run the same command again to resume'

const LABELS: Record<ImportFinding['kind'], string> = {
  omitted: 'not imported',
  mismatch: 'failed verification',
  stale: 'only in Cairn',
  deleted: 'deleted',
  notice: 'note'
}

interface Flags extends SourceFlags {
  accessKey?: string
  sseCKeyFile?: string
  delete?: boolean
  dryRun?: boolean
  verify?: boolean
  force?: boolean
}

export function addImport(root: Command, program: Program): void {
  root
    .command('import')
    .argument('<SOURCE>', 's3://BUCKET')
    .argument('[NAME]', 'the bucket in Cairn (default: the same name)')
    .summary('copy a bucket from MinIO, Garage or AWS')
    .description(
      'Copies a bucket with its versions, times, metadata, tags, locks and settings, and verifies it. Run ' +
        'it again to resume or to catch up. The node reads the source, with the key from the flags, the ' +
        'AWS_* variables or ~/.aws. Exits with 10 if something was not imported, and with 7 if something ' +
        'failed verification.'
    )
    .option('--endpoint <URL>', "the source's S3 API (AWS_ENDPOINT_URL; default: AWS)")
    .option('--access-key <ID>', "the source's key; its secret is asked for, or read from standard input")
    .option('--profile <NAME>', 'a profile in ~/.aws (AWS_PROFILE)')
    .option('--region <NAME>', "the source's region (AWS_REGION; default: detected)")
    .option('--ca-bundle <FILE>', 'PEM certificates to trust for the source (AWS_CA_BUNDLE)')
    .option('--sse-c-key-file <FILE>', 'the key of objects with SSE-C, as 32 bytes or in base64')
    .option('--delete', 'delete imported objects and versions that the source no longer has')
    .option('-n, --dry-run', 'list what would be deleted, count what would be copied, and change nothing')
    .option('--verify', 'also read everything from both sides, and compare the bytes')
    .option('--force', 'accept a source unlike that of earlier imports, and let older objects replace newer')
    .option('--encrypt', 'encrypt the new bucket')
    .option('--no-encrypt', 'do not encrypt it, even if cairn.toml says so')
    .action(act(program, importBucket, { again: RESUME }))
}

async function importBucket(session: Session, url: string, target: string | undefined, command: Command) {
  const { out, signal } = session
  const {
    accessKey: accessKeyId,
    delete: isDeleting,
    dryRun,
    verify,
    force,
    sseCKeyFile,
    ...flags
  } = command.opts<Flags>()
  const bucket = bucketOf(url)
  const name = target ?? bucket
  const client = await session.client() // fails before the secret is typed
  const secret = accessKeyId && (await readHidden(session, `Secret of ${safe(accessKeyId)}: `)).trim()
  const source = await sourceOf(bucket, {
    ...flags,
    ...omitUndefined({ accessKeyId, secretAccessKey: secret })
  })
  if (sseCKeyFile !== undefined) source.customerKey = await readCustomerKey(sseCKeyFile)
  const encrypt = await createContent(session).encrypts(setting(session, command, 'encrypt'))
  const doing = dryRun ? 'Planning the import of' : 'Importing'
  out.info(`${doing} s3://${bucket} from ${safe(source.endpoint ?? 'AWS')} into ${safe(name)}`)
  const { phase: _, ...result } = await client.admin
    .importBucket(name, {
      source,
      encrypt,
      signal,
      ...omitUndefined({ delete: isDeleting, dryRun, verify, force }),
      onProgress: progressDisplay(out),
      onFinding: (finding) => out.result({ ...finding, dryRun }, () => findingText(finding, dryRun))
    })
    .catch(withResumeHint)
  const { omitted, mismatch, stale } = result.findings
  if (dryRun) out.result({ name, dryRun, ...result }, () => planText(name, result))
  else out.result({ name, complete: omitted + mismatch === 0, ...result }, () => summaryText(name, result))
  if (!dryRun && !verify && result.unchanged + result.updated > 0)
    out.info('The bytes of objects from earlier runs were not read again; --verify compares them.')
  if (stale > 0 && !isDeleting)
    out.warn(`the source no longer has ${versionsText(stale)}; --delete removes them from Cairn too`)
  return mismatch > 0 ? EXIT.integrity : omitted > 0 ? EXIT.incomplete : EXIT.ok
}

/** The key in base64. A file, because other users can see a command's arguments. */
async function readCustomerKey(path: string): Promise<string> {
  const hint = 'give a file with the 32 bytes of the key, or with those bytes in base64'
  const bytes = await readFile(path).catch((cause: Error) => {
    throw new CairnError('BAD_REQUEST', `cannot read the SSE-C key: ${safe(cause.message)}`, { cause, hint })
  })
  const text = bytes.toString('latin1').replace(/\r?\n$/, '')
  const raw = bytes.length === CUSTOMER_KEY_BYTES ? bytes : Buffer.from(text, 'latin1')
  const key = raw.length === CUSTOMER_KEY_BYTES ? raw : Buffer.from(text, 'base64')
  if (key.length === CUSTOMER_KEY_BYTES) return key.toString('base64')
  throw new CairnError('BAD_REQUEST', `${safe(path)} does not contain an SSE-C key`, { hint })
}

function withResumeHint(cause: unknown): never {
  if (!CairnError.is(cause) || cause.hint !== undefined) throw cause
  throw new CairnError(cause.code, cause.message, { cause, hint: RESUME })
}

function bucketOf(url: string): string {
  const [, bucket, path] = /^s3:\/\/([\w.-]+)(?:\/(.*))?$/is.exec(url) ?? []
  if (bucket !== undefined && !path) return bucket
  throw new CairnError('BAD_REQUEST', `${safe(url)} is not the address of a bucket`, {
    hint: path
      ? `only complete buckets are imported: cairn import s3://${bucket}`
      : 'cairn import s3://BUCKET --endpoint URL · files: cairn put PATH · a CAR: cairn car import FILE'
  })
}

const versionsText = (number: number): string => plural(number, 'object or version', 'objects and versions')

function findingText({ kind, key, versionId, message }: ImportFinding, isDryRun = false): string {
  const label = isDryRun && kind === 'deleted' ? 'would delete' : LABELS[kind]
  const version = versionId === undefined ? '' : ` (version ${versionId})`
  return safe(`${label}: ${key === undefined ? '' : `${key}${version}: `}${message}`)
}

function planText(name: string, { copied, unchanged, findings }: Omit<ImportProgress, 'phase'>): string {
  const counts = [
    `${count(copied)} to copy`,
    `${count(unchanged)} already here`,
    `${count(findings.deleted)} to delete`
  ]
  return `${safe(name)}: ${counts.join(', ')}\nThis was a dry run, so nothing has changed.`
}

function summaryText(name: string, result: Omit<ImportProgress, 'phase'>): string {
  const { copied, updated, unchanged, failed, finishedBytes, findings } = result
  const counts = Object.entries({ copied, updated, unchanged, failed, deleted: findings.deleted })
  const details = counts.flatMap(([label, number]) => (number > 0 ? `, ${count(number)} ${label}` : []))
  const problems = findings.omitted + findings.mismatch
  const total = `${versionsText(copied + updated + unchanged + failed)} (${size(finishedBytes)})`
  const verdict =
    problems === 0
      ? 'The import is complete and verified.'
      : `The import is NOT complete: ${plural(problems, 'problem is', 'problems are')} listed above.`
  return `${safe(name)}: ${total}${details.join('')}\n${verdict}`
}

/** Redraws a line on a terminal, and otherwise prints one now and then. */
function progressDisplay(out: Output): (progress: ImportProgress) => void {
  const received = rateWindow()
  const startedMs = performance.now()
  let loggedMs = startedMs
  return (progress) => {
    const nowMs = performance.now()
    received.add(progress.receivedBytes, nowMs)
    const line = () => `${progressText(progress, received.perSecond())} · ${duration(nowMs - startedMs)}`
    out.live.show(line)
    if (out.live.enabled || nowMs - loggedMs < LOG_INTERVAL_MS) return
    loggedMs = nowMs
    out.info(line())
  }
}

function progressText(progress: ImportProgress, bytesPerSecond: number): string {
  const { phase, listed, listedBytes, finishedBytes } = progress
  if (phase === 'waiting') return 'waiting for another import on this node'
  if (phase === 'listing') return `listing the source: ${count(listed)} (${size(listedBytes)})`
  if (phase === 'comparing') return 'looking for deleted objects'
  const finished = progress.copied + progress.updated + progress.unchanged + progress.failed
  const bytes = `${size(finishedBytes)}/${size(listedBytes)}`
  return `${bar(finished, listed)} ${count(finished)}/${count(listed)} · ${bytes} · ${rate(bytesPerSecond)}`
}
