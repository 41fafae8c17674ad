/** Wire format of a forwarded batch and its reply. */
import {
  checkKey,
  decodeObjectAttributes,
  encodeObjectAttributes,
  isVersionId,
  keptAs,
  NO_ETAG,
  NULL_VERSION,
  OBJECT_ATTRIBUTES_BYTES_MAX,
  parseCid,
  type VersionOptions
} from '@cairn/blocks'
import {
  type BatchOutcome,
  bytes,
  CairnError,
  type Decoded,
  decode,
  encode,
  list,
  omitUndefined,
  optional,
  REF_NAME_BYTES_MAX,
  struct,
  text,
  u8,
  varint
} from '@cairn/core'
import { INLINE_FILE_BYTES_MAX } from '../api/files.ts'
import { payloadCid } from '../base/payload-cid.ts'
import type { Batch, ClaimedChange as Change, Reply } from './batch.ts'

const KEY_BYTES_MAX = 2_048
const CID_CHARS_MAX = 160
const ETAG_CHARS_MAX = 256
/** Size limit of an ETag in UTF-8, bytes. */
const ETAG_BYTES_MAX = 4 * ETAG_CHARS_MAX
const CHANGES_MAX = 20_000
const MESSAGE_BYTES_MAX = 4_096

const ID_CHARS_MAX = 32
/** Bits of the options' flags. An amendment's other parts travel as an object's attributes. */
const FLAGS = {
  ifSole: 1,
  preserve: 2,
  bypassGovernance: 4,
  newTags: 8,
  noRetention: 16,
  imported: 32,
  minCopies: 64,
  optimistic: 128
} as const
/** The versioning state of an accepted change, by its number. */
const VERSIONING = [undefined, 'enabled', 'suspended'] as const

const optionsCodec = struct({
  flags: u8,
  newVersionId: optional(text(ID_CHARS_MAX)),
  versionId: optional(text(ID_CHARS_MAX)),
  ifUnchanged: optional(text(ID_CHARS_MAX)),
  time: optional(struct({ earliestMs: varint, latestMs: varint })),
  amend: optional(bytes(OBJECT_ATTRIBUTES_BYTES_MAX))
})
const changeCodec = struct({
  key: text(KEY_BYTES_MAX),
  ifMatch: optional(text(ETAG_BYTES_MAX)),
  ifNoneMatch: optional(text(ETAG_BYTES_MAX)),
  object: optional(
    struct({ cid: text(CID_CHARS_MAX), size: varint, attributes: bytes(OBJECT_ATTRIBUTES_BYTES_MAX) })
  ),
  bytes: optional(bytes(INLINE_FILE_BYTES_MAX)),
  options: optionsCodec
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
/**
 * Follows a batch that has direct uploads or is pipelined: the sequence of the claims of each change, or 0. A
 * pipelined batch then ends with its `pipelined`.
 */
const claimsCodec = list(list(varint, CHANGES_MAX), CHANGES_MAX)
const errorCodec = struct({
  code: text(64),
  message: text(MESSAGE_BYTES_MAX),
  hint: optional(text(MESSAGE_BYTES_MAX))
})
/** With neither `failed` nor `version`, the batch has expired. */
const replyCodec = struct({
  failed: optional(errorCodec),
  version: optional(versionCodec),
  outcome: list(struct({ refused: optional(errorCodec), versioning: u8 }), CHANGES_MAX)
})

/** @param relay the receiver passes the batch on to the leader */
export function encodeBatch(name: string, batch: Batch, relay: boolean): Uint8Array {
  const callers = batch.callers.map((changes) => changes.map(changeMessage))
  const flags = { resent: Number(batch.resent), relay: Number(relay) }
  const message = encode(batchCodec, { ...batch, name, callers, ...flags })
  const claims = batch.callers.map((changes) => changes.map(({ claimedAt = 0 }) => claimedAt))
  if (batch.pipelined) return encode(u8, batch.pipelined, encode(claimsCodec, claims, message))
  return claims.flat().some(Boolean) ? encode(claimsCodec, claims, message) : message
}

function changeMessage({ key, ifMatch, ifNoneMatch, object, bytes: inlined, ...options }: Change) {
  const { cid, size } = object ?? {}
  const encoded = object && {
    cid: `${cid}`,
    size: size as number,
    attributes: encodeObjectAttributes(object)
  }
  // An ETag that is too long matches nothing, however it ends.
  return {
    key,
    ifMatch: ifMatch?.slice(0, ETAG_CHARS_MAX),
    ifNoneMatch: ifNoneMatch?.slice(0, ETAG_CHARS_MAX),
    object: encoded,
    bytes: inlined,
    options: optionsMessage(options)
  }
}

type Options = VersionOptions & Pick<Change, 'minCopies'>

function optionsMessage(options: Options): Decoded<typeof optionsCodec> {
  const { newVersionId, versionId, ifUnchanged, time, amend } = options
  const { retention, ...attributes } = amend ?? {}
  const set = { ...options, newTags: amend?.tags !== undefined, noRetention: retention === 'none' }
  const flags = (Object.keys(FLAGS) as (keyof typeof FLAGS)[]).reduce(
    (sum, name) => sum | (set[name] ? FLAGS[name] : 0),
    0
  )
  const amended = {
    ...attributes,
    ...(typeof retention === 'object' && { retention }),
    etag: NO_ETAG,
    modifiedMs: 0
  }
  return {
    flags,
    newVersionId,
    versionId,
    ifUnchanged,
    time,
    amend: amend && encodeObjectAttributes(amended)
  }
}

function optionsOf({ flags, amend, ...rest }: Decoded<typeof optionsCodec>): Options {
  const flag = (name: keyof typeof FLAGS) => (flags & FLAGS[name]) !== 0 || undefined
  const { tags, headers, retention, legalHold } = amend === undefined ? {} : decodeObjectAttributes(amend)
  const amended = omitUndefined({
    tags: flag('newTags') && (tags ?? {}),
    headers,
    retention: flag('noRetention') ? ('none' as const) : retention,
    legalHold
  })
  return omitUndefined({
    ...rest,
    ifSole: flag('ifSole'),
    preserve: flag('preserve'),
    imported: flag('imported'),
    minCopies: flag('minCopies'),
    optimistic: flag('optimistic'),
    bypassGovernance: flag('bypassGovernance'),
    amend: amend && amended
  })
}

/** @throws CairnError BAD_REQUEST, TOO_LARGE */
function checkOptions(change: Change): void {
  const { newVersionId, versionId, ifUnchanged, object, amend } = change
  const isValid =
    [newVersionId, versionId, ifUnchanged].every((id) => id === undefined || isVersionId(id)) &&
    newVersionId !== NULL_VERSION &&
    [object?.retention, amend?.retention].every(
      (one) =>
        typeof one !== 'object' || (Number.isInteger(one.untilMs) && new Date(one.untilMs).getTime() >= 0)
    )
  if (!isValid)
    throw new CairnError('BAD_REQUEST', `invalid version id or retention for ${JSON.stringify(change.key)}`)
  if (amend !== undefined) optionsMessage(change)
}

/**
 * Checks each change, because one caller's mistake must not fail the whole batch.
 * @throws CairnError BAD_NAME, BAD_REQUEST, TOO_LARGE, BLOCK_CORRUPT
 */
export function checkChanges(changes: readonly Change[]): void {
  for (const change of changes) {
    const { key, object, bytes: inlined } = change
    checkKey(key)
    checkOptions(change)
    if (object !== undefined) encodeObjectAttributes(object)
    if (inlined === undefined) continue
    if (inlined.length > INLINE_FILE_BYTES_MAX)
      throw new CairnError('TOO_LARGE', `an inlined file can have at most ${INLINE_FILE_BYTES_MAX} bytes`, {
        hint: 'store the file before the change'
      })
    if (object === undefined || !payloadCid(inlined).equals(keptAs(object.cid)))
      throw new CairnError(
        'BLOCK_CORRUPT',
        `the inlined bytes of ${JSON.stringify(key)} do not match its CID`
      )
  }
}

/** @throws CairnError BAD_MESSAGE, BAD_CID, BAD_DAG, BAD_NAME */
export function decodeBatch(message: Uint8Array): { name: string; batch: Batch; relay: boolean } {
  const from = { bytes: message, offset: 0 }
  const { name, callers: encoded, resent, relay, ...stamp } = batchCodec.read(from)
  const claims = from.offset < message.length ? claimsCodec.read(from) : []
  const rest = message.subarray(from.offset)
  const pipelined = rest.length > 0 ? { pipelined: decode(u8, rest) } : {}
  const callers = encoded.map((changes, i) =>
    changes.map((change, j): Change => {
      const claimedAt = claims[i]?.[j]
      return claimedAt ? { ...changeOf(change), claimedAt } : changeOf(change)
    })
  )
  const batch = { ...stamp, ...pipelined, resent: resent > 0, callers }
  for (const changes of batch.callers) checkChanges(changes)
  return { name, batch, relay: relay > 0 }
}

function changeOf({
  key,
  ifMatch,
  ifNoneMatch,
  object,
  bytes: inlined,
  options
}: ReturnType<typeof changeMessage>): Change {
  return {
    key,
    ...omitUndefined({ ifMatch, ifNoneMatch, bytes: inlined }),
    ...optionsOf(options),
    ...(object === undefined
      ? {}
      : {
          object: {
            cid: parseCid(object.cid),
            size: object.size,
            ...decodeObjectAttributes(object.attributes)
          }
        })
  }
}

export function encodeReply(reply: Reply): Uint8Array {
  const committed = reply.type === 'committed' ? reply : undefined
  return encode(replyCodec, {
    failed: reply.type === 'failed' ? errorMessage(reply.error) : undefined,
    version: committed?.version,
    outcome: committed?.outcome.map(outcomeMessage) ?? []
  })
}

function outcomeMessage(outcome: BatchOutcome[number]) {
  return typeof outcome === 'object'
    ? { refused: errorMessage(outcome), versioning: 0 }
    : { refused: undefined, versioning: VERSIONING.indexOf(outcome) }
}

function errorMessage({ code, message, shellHint: hint }: CairnError) {
  return {
    code,
    message: message.slice(0, MESSAGE_BYTES_MAX / 4),
    hint: hint?.slice(0, MESSAGE_BYTES_MAX / 4)
  }
}

/** @throws CairnError BAD_MESSAGE */
export function decodeReply(answer: Uint8Array): Reply {
  const { failed, version, outcome } = decode(replyCodec, answer)
  if (failed !== undefined) return { type: 'failed', error: errorOf(failed) }
  if (version === undefined) return { type: 'expired' }
  const outcomes = outcome.map(({ refused, versioning }) =>
    refused === undefined ? VERSIONING[versioning] : errorOf(refused)
  )
  return { type: 'committed', version, outcome: outcomes }
}

function errorOf({ hint, ...encoded }: Decoded<typeof errorCodec>): CairnError {
  return CairnError.from({ ...encoded, ...omitUndefined({ hint }) })
}
