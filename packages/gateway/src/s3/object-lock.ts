/** Retention and legal hold of objects: their headers, and their Get and Put operations. */
import type { Retention } from '@cairn/blocks'
import type { ObjectAttributes } from '@cairn/node'
import { queryValue } from './address.ts'
import { authorize } from './authorization.ts'
import { S3Error } from './errors.ts'
import { checkHoldRelease, checkRetentionLimit } from './no-delete-keys.ts'
import { headerOf, type S3Request, sendEmpty, sendXml } from './request.ts'
import { readSettingBody } from './setting-operations.ts'
import { settingsOf } from './shared-snapshot.ts'
import { amendObject, requestedObject } from './versions.ts'
import { element, readXml } from './xml.ts'
import { malformed, rootFields } from './xml-fields.ts'

const MODE_HEADER = 'x-amz-object-lock-mode'
const UNTIL_HEADER = 'x-amz-object-lock-retain-until-date'
const HOLD_HEADER = 'x-amz-object-lock-legal-hold'
/** ISO 8601 with a time zone. Without one, nodes in different zones would read different times. */
const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(:\d\d(\.\d{1,9})?)?(Z|[+-]\d\d:\d\d)$/

type Lock = Pick<ObjectAttributes, 'retention' | 'legalHold'>
type Refuse = (message: string) => never

const invalid: Refuse = (message) => {
  throw new S3Error('InvalidArgument', message)
}

export function readMode(text: string | undefined, refuse: Refuse = malformed): Retention['mode'] {
  if (text === 'GOVERNANCE') return 'governance'
  return text === 'COMPLIANCE' ? 'compliance' : refuse('The retention mode must be GOVERNANCE or COMPLIANCE.')
}

async function readRetention(
  request: S3Request,
  mode: string | undefined,
  until = '',
  refuse: Refuse
): Promise<Retention> {
  const day = TIME.exec(until)?.[1]
  const untilMs = Date.parse(until)
  // Date.parse takes February 30 for a day in March.
  if (day === undefined || Number.isNaN(untilMs) || !new Date(day).toISOString().startsWith(day))
    refuse('The retain-until date must be a time in ISO 8601, such as 2030-01-31T12:00:00Z.')
  const retention = { mode: readMode(mode, refuse), untilMs }
  const nowMs = request.s3.now()
  if (untilMs <= nowMs) invalid('The retain-until date must be in the future.')
  checkRetentionLimit(request.signed, retention, { settings: await settingsOf(request), nowMs })
  return retention
}

function readHold(text: string | undefined, refuse: Refuse): boolean {
  return text === 'ON' || text === 'OFF' ? text === 'ON' : refuse('A legal hold must be ON or OFF.')
}

/** @throws S3Error InvalidRequest */
async function checkLockEnabled(request: S3Request): Promise<void> {
  if ((await settingsOf(request)).objectLock === undefined)
    throw new S3Error('InvalidRequest', 'The bucket has no object lock. Use PutObjectLockConfiguration.')
}

/** The lock that a write asks for. @throws S3Error InvalidArgument, InvalidRequest */
export async function lockOf(request: S3Request): Promise<Lock> {
  const [mode, until, hold] = [MODE_HEADER, UNTIL_HEADER, HOLD_HEADER].map((name) => headerOf(request, name))
  const lock: Lock = {}
  if (mode || until) lock.retention = await readRetention(request, mode, until, invalid)
  if (hold && readHold(hold, invalid)) lock.legalHold = true
  if (Object.keys(lock).length > 0) await checkLockEnabled(request)
  // Some clients send OFF with every put, also to a bucket without object lock.
  if (hold === 'OFF' && (await settingsOf(request)).objectLock !== undefined) lock.legalHold = false
  return lock
}

export function lockHeaders({ retention, legalHold }: Lock): Record<string, string> {
  return {
    ...(retention && {
      [MODE_HEADER]: retention.mode.toUpperCase(),
      [UNTIL_HEADER]: new Date(retention.untilMs).toISOString()
    }),
    ...(legalHold !== undefined && { [HOLD_HEADER]: legalHold ? 'ON' : 'OFF' })
  }
}

/** Without the permission the header has no effect, so that it fails only where it would be needed. */
export async function bypassOf(
  request: S3Request,
  key: string,
  versionId: string | undefined
): Promise<{ bypassGovernance?: boolean }> {
  if (headerOf(request, 'x-amz-bypass-governance-retention')?.toLowerCase() !== 'true') return {}
  try {
    const { bucket, snapshot } = request
    await authorize(request, 's3:BypassGovernanceRetention', { bucket, key, versionId, snapshot })
    return { bypassGovernance: true }
  } catch (error) {
    if (error instanceof S3Error && error.code === 'AccessDenied') return {}
    throw error
  }
}

const notSet = (what: string) => new S3Error('NoSuchObjectLockConfiguration', `The version has no ${what}.`)

export async function getObjectRetention(request: S3Request): Promise<void> {
  await checkLockEnabled(request)
  const { retention } = await requestedObject(request)
  if (retention === undefined) throw notSet('retention')
  sendXml(request, 'Retention', [
    element('Mode', retention.mode.toUpperCase()),
    element('RetainUntilDate', new Date(retention.untilMs).toISOString())
  ])
}

/** An empty Retention removes it. */
export async function putObjectRetention(request: S3Request): Promise<void> {
  const fields = rootFields(readXml(await readSettingBody(request)), 'Retention', ['Mode', 'RetainUntilDate'])
  await checkLockEnabled(request)
  const [mode, until] = [fields.text('Mode')?.trim(), fields.text('RetainUntilDate')?.trim()]
  const retention = mode || until ? await readRetention(request, mode, until, malformed) : 'none'
  await amendObject(
    request,
    { retention },
    await bypassOf(request, request.key, queryValue(request, 'versionId'))
  )
  sendEmpty(request, 200)
}

export async function getObjectLegalHold(request: S3Request): Promise<void> {
  await checkLockEnabled(request)
  const { legalHold } = await requestedObject(request)
  if (legalHold === undefined) throw notSet('legal hold')
  sendXml(request, 'LegalHold', [element('Status', legalHold ? 'ON' : 'OFF')])
}

export async function putObjectLegalHold(request: S3Request): Promise<void> {
  const fields = rootFields(readXml(await readSettingBody(request)), 'LegalHold', ['Status'])
  const legalHold = readHold(fields.text('Status')?.trim(), malformed)
  if (!legalHold) checkHoldRelease(request.signed)
  await checkLockEnabled(request)
  await amendObject(request, { legalHold })
  sendEmpty(request, 200)
}
