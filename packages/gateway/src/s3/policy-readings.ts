/**
 * The values of a request on which AWS, MinIO and earlier versions of Cairn disagree. A policy does not say
 * for which of them it was written, so it is evaluated with each value, and the strictest outcome counts.
 */
import type { AccessRequest } from './evaluator.ts'
import { kindOf, type Permission } from './permissions.ts'

/** AWS's `aws:userid` in a request without a key. */
export const ANONYMOUS_ID = 'anonymous'

/** AWS and MinIO do not look up the tags of an object that a request replaces or deletes. */
export const isBlindToTags = (permission: Permission): boolean => /^(write|delete)$/.test(kindOf(permission))

/** @param namesUserId whether the statement has `aws:userid` as a condition key or a variable */
export function readingsOf(request: AccessRequest, namesUserId: boolean): AccessRequest[] {
  const hasUnseenTags = request.object?.tags !== undefined && isBlindToTags(request.permission)
  const readings = hasUnseenTags ? [request, { ...request, object: undefined }] : [request]
  const lacksUserId = namesUserId && request.principal === undefined
  return lacksUserId ? [...readings, ...readings.map(withAnonymousId)] : readings
}

function withAnonymousId(request: AccessRequest): AccessRequest {
  return {
    ...request,
    principal: ANONYMOUS_ID,
    conditionValue: (name) => (name === 'aws:userid' ? ANONYMOUS_ID : request.conditionValue(name))
  }
}

/** MinIO gives these condition keys the empty text in a request that lacks them. In AWS they are absent. */
export const NEVER_ABSENT_IN_MINIO = /^(aws:(Referer|UserAgent|username|userid)|s3:VersionId)$/i
