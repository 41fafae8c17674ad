/** Wire format of a forwarded batch and its reply. */
import { checkKey, cidOf, decodeFacts, encodeFacts, FACTS_BYTES_MAX, keptAs, parseCid } from '@cairn/blocks'
import {
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  given,
  list,
  optional,
  REF_NAME_BYTES_MAX,
  struct,
  text,
  varint
} from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import { CARRIED_BYTES_MAX } from '../api/files.ts'
import type { Batch, Reply } from './batch.ts'

const KEY_BYTES_MAX = 2_048
const CID_CHARS_MAX = 160
const ETAG_CHARS_MAX = 256
/** Size limit of an ETag in UTF-8, bytes. */
const ETAG_BYTES_MAX = 4 * ETAG_CHARS_MAX
const CHANGES_MAX = 20_000
const MESSAGE_BYTES_MAX = 4_096

const changeCodec = struct({
  key: text(KEY_BYTES_MAX),
  ifMatch: optional(text(ETAG_BYTES_MAX)),
  ifNoneMatch: optional(text(ETAG_BYTES_MAX)),
  object: optional(struct({ cid: text(CID_CHARS_MAX), size: varint, facts: bytes(FACTS_BYTES_MAX) })),
  bytes: optional(bytes(CARRIED_BYTES_MAX))
})
const versionCodec = struct({ epoch: varint, sequence: varint })
const batchCodec = struct({
  name: text(REF_NAME_BYTES_MAX),
  session: text(16),
  serial: varint,
  base: versionCodec,
  resent: varint,
  relay: varint,
  callers: list(list(changeCodec, CHANGES_MAX), CHANGES_MAX)
})
const errorCodec = struct({
  code: text(64),
  message: text(MESSAGE_BYTES_MAX),
  hint: optional(text(MESSAGE_BYTES_MAX))
})
/** With neither `failed` nor `version`, the batch has expired. */
const replyCodec = struct({
  failed: optional(errorCodec),
  version: optional(versionCodec),
  refused: list(optional(errorCodec), CHANGES_MAX)
})

/** @param relay the receiver passes the batch on to the leader */
export function encodeBatch(name: string, batch: Batch, relay: boolean): Uint8Array {
  const callers = batch.callers.map((changes) => changes.map(changeMessage))
  return encode(batchCodec, { ...batch, name, callers, resent: Number(batch.resent), relay: Number(relay) })
}

function changeMessage({ key, ifMatch, ifNoneMatch, object, bytes: carried }: Change) {
  const { cid, size } = object ?? {}
  const about = object && { cid: `${cid}`, size: size as number, facts: encodeFacts(object) }
  // An ETag that is too long matches nothing, however it ends.
  return {
    key,
    ifMatch: ifMatch?.slice(0, ETAG_CHARS_MAX),
    ifNoneMatch: ifNoneMatch?.slice(0, ETAG_CHARS_MAX),
    object: about,
    bytes: carried
  }
}

/**
 * Checks each change, because one caller's mistake must not fail the whole batch.
 * @throws CairnError BAD_NAME, TOO_LARGE, BLOCK_CORRUPT
 */
export function checkChanges(changes: readonly Change[]): void {
  for (const { key, object, bytes: carried } of changes) {
    checkKey(key)
    if (object !== undefined) encodeFacts(object)
    if (carried === undefined) continue
    if (carried.length > CARRIED_BYTES_MAX)
      throw new CairnError('TOO_LARGE', `an inlined file can have at most ${CARRIED_BYTES_MAX} bytes`, {
        hint: 'store the file before the change'
      })
    if (object === undefined || !cidOf(carried).equals(keptAs(object.cid)))
      throw new CairnError(
        'BLOCK_CORRUPT',
        `the inlined bytes of ${JSON.stringify(key)} do not match its CID`
      )
  }
}

/** @throws CairnError BAD_MESSAGE, BAD_CID, BAD_DAG, BAD_NAME */
export function decodeBatch(message: Uint8Array): { name: string; batch: Batch; relay: boolean } {
  const { name, callers, resent, relay, ...stamp } = decode(batchCodec, message)
  const batch = { ...stamp, resent: resent > 0, callers: callers.map((changes) => changes.map(changeOf)) }
  for (const changes of batch.callers) checkChanges(changes)
  return { name, batch, relay: relay > 0 }
}

function changeOf({
  key,
  ifMatch,
  ifNoneMatch,
  object,
  bytes: carried
}: ReturnType<typeof changeMessage>): Change {
  return {
    key,
    ...given({ ifMatch, ifNoneMatch, bytes: carried }),
    ...(object === undefined
      ? {}
      : { object: { cid: parseCid(object.cid), size: object.size, ...decodeFacts(object.facts) } })
  }
}

export function encodeReply(reply: Reply): Uint8Array {
  const committed = reply.type === 'committed' ? reply : undefined
  return encode(replyCodec, {
    failed: reply.type === 'failed' ? errorMessage(reply.error) : undefined,
    version: committed?.version,
    refused: committed?.outcome.map((error) => error && errorMessage(error)) ?? []
  })
}

function errorMessage({ code, message, hint }: CairnError) {
  return {
    code,
    message: message.slice(0, MESSAGE_BYTES_MAX / 4),
    hint: hint?.slice(0, MESSAGE_BYTES_MAX / 4)
  }
}

/** @throws CairnError BAD_MESSAGE */
export function decodeReply(answer: Uint8Array): Reply {
  const { failed, version, refused } = decode(replyCodec, answer)
  if (failed !== undefined) return { type: 'failed', error: errorOf(failed) }
  if (version === undefined) return { type: 'expired' }
  return { type: 'committed', version, outcome: refused.map((error) => error && errorOf(error)) }
}

function errorOf({ hint, ...about }: Decoded<typeof errorCodec>): CairnError {
  return CairnError.from({ ...about, ...given({ hint }) })
}
