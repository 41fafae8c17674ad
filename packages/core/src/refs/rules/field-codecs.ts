/**
 * The key and the encoding of each field in `fields.ts`. No other file names these keys. They are signed and
 * stored, so neither ever changes.
 */
import type { PeerId } from '../../base/block.ts'
import type {
  BucketFields,
  BucketRules,
  CommonFields,
  Fields,
  InternalFields,
  LogHeader,
  PinFields,
  PinPut,
  Rank,
  Recovery,
  ResolvedFork
} from './fields.ts'

interface FieldCodec<T> {
  readonly key: string
  decode(text: string): T | undefined
  encode(value: T): string
}

export type Codecs<Group> = { readonly [N in keyof Group]: FieldCodec<Group[N]> }

/** A fork's sequence is written in this base, so that more positions fit. */
const POSITION_RADIX = 36
const BUCKET_RULES: readonly BucketRules[] = ['quota', 'versioning', 'lock']

/** Any value sets a flag, so that a malformed one lifts no guard. */
function flag(key: string): FieldCodec<true> {
  return { key, decode: () => true, encode: () => '1' }
}

function plainText<T extends string>(key: string): FieldCodec<T> {
  return { key, decode: (text) => text as T, encode: (value) => value }
}

/** A malformed number is 0, which as a time means unknown. */
function decimal(key: string): FieldCodec<number> {
  return { key, decode: (text) => (Number.isFinite(Number(text)) ? Number(text) : 0), encode: String }
}

/** Items that are separated by spaces. A malformed one is left out. */
function listOf<T>(
  key: string,
  decodeItem: (word: string) => T | undefined,
  encodeItem: (item: T) => string = String
): FieldCodec<readonly T[]> {
  return {
    key,
    decode: (text) => text.split(' ').flatMap((word) => (word === '' ? [] : (decodeItem(word) ?? []))),
    encode: (items) => items.map(encodeItem).join(' ')
  }
}

/** A value with this pattern. `decodeGroups` gets the pattern's groups, of which an absent one is empty. */
function matching<T>(
  key: string,
  pattern: RegExp,
  decodeGroups: (...groups: string[]) => T,
  encode: (value: T) => string
): FieldCodec<T> {
  const decode = (text: string): T | undefined => {
    const groups = pattern.exec(text)?.slice(1)
    return groups && decodeGroups(...groups.map((group = '') => group))
  }
  return { key, decode, encode }
}

function rank(key: string, separator: ':' | '.'): FieldCodec<Rank> {
  return matching(
    key,
    new RegExp(`^(\\d+)[${separator}](\\d+)$`),
    (epoch, sequence) => ({ epoch: Number(epoch), sequence: Number(sequence) }),
    ({ epoch, sequence }) => `${epoch}${separator}${sequence}`
  )
}

const uploadId = (word: string): string | undefined => (/^[0-9a-f]{64}$/.test(word) ? word : undefined)

export const COMMON_CODECS: Codecs<CommonFields> = {
  put: {
    key: 'put',
    decode(text) {
      const [root = '', bytes, timeMs, writer, proof] = text.split(' ')
      if (timeMs === undefined) return undefined
      const [replicas, lossToken, base] = proof?.split(':') ?? []
      return {
        root,
        bytes: Number(bytes),
        timeMs: Number(timeMs),
        writer,
        proof: lossToken === undefined ? undefined : { replicas: Number(replicas), lossToken, base }
      }
    },
    encode({ root, bytes, timeMs, writer = '', proof }) {
      const copies = proof === undefined ? [] : [proof.replicas, proof.lossToken, proof.base ?? []].flat()
      return [root, bytes, timeMs, writer, copies.join(':')].join(' ').trim()
    }
  },
  isEncrypted: flag('put.encrypted'),
  digests: listOf('digests', String),
  replaced: matching(
    'root.replaced',
    /^(\d+) (\d+)(?: |$)/,
    (timeMs, putMs) => ({ timeMs: Number(timeMs), putMs: Number(putMs) }),
    ({ timeMs, putMs }) => `${timeMs} ${putMs}`
  ),
  lastWrite: matching(
    'last-write',
    /^(\d+) (\d+) (\d+) (\S+)/,
    (written, since, sequence, predecessor) => ({
      written: Number(written),
      since: Number(since),
      sequence: Number(sequence),
      predecessor
    }),
    ({ written, since, sequence, predecessor }) => `${written} ${since} ${sequence} ${predecessor}`
  ),
  createdMs: decimal('created'),
  backupReport: matching(
    'backup',
    /^1 (\S+) (-?\d+) (\d+) (\d+) ([01])/,
    (root, atMs, unread, hidden, allowShrink) => ({
      root,
      atMs: Number(atMs),
      unread: Number(unread),
      hidden: Number(hidden),
      allowShrink: allowShrink === '1'
    }),
    ({ root, atMs, unread, hidden, allowShrink }) =>
      [1, root, atMs, unread, hidden, Number(allowShrink)].join(' ')
  ),

  damage: {
    key: 'damaged',
    decode: (text) => (text === 'accepted' ? 'accepted' : 'unaccepted'),
    encode: (damage) => (damage === 'accepted' ? 'accepted' : '1')
  },
  acceptedLosses: matching(
    'damaged.accepted',
    /^(\d+) ([0-9a-f]{1,64})$/,
    (count, filter) => ({ count: Number(count), filter: BigInt(`0x${filter}`) }),
    ({ count, filter }) => `${count} ${filter.toString(16)}`
  ),
  recoveries: listOf<Recovery>(
    'recovered.epochs',
    (word) => {
      const [epoch, since, id] = word.split(':')
      return { epoch: Number(epoch), since: Number(since), id }
    },
    ({ epoch, since, id }) => [epoch, since, id ?? []].flat().join(':')
  ),
  setBack: matching(
    'recovered.without',
    /^(\d+) (\S+)/,
    (epoch, rootEnd) => ({ epoch: Number(epoch), rootEnd }),
    ({ epoch, rootEnd }) => `${epoch} ${rootEnd}`
  ),
  resolvedForks: listOf<ResolvedFork>(
    'resolved-forks',
    (word) => {
      const [branch = '', sequence] = word.split(':')
      if (sequence === undefined) return { type: 'record', hashPrefix: word }
      return { type: 'position', branch, sequence: Number.parseInt(sequence, POSITION_RADIX) }
    },
    (fork) =>
      fork.type === 'record' ? fork.hashPrefix : `${fork.branch}:${fork.sequence.toString(POSITION_RADIX)}`
  ),
  soleVoter: plainText('alone'),
  isHandedOver: flag('handed-over'),
  inlineSequence: decimal('inline')
}

export const PIN_CODECS: Codecs<PinFields> = {
  pin: flag('pin'),
  title: plainText('title'),
  upload: plainText('upload'),
  blocks: decimal('blocks'),
  bytes: decimal('bytes'),
  hasSiblings: flag('more'),
  uploads: listOf('uploads', uploadId),
  pastUploads: listOf('past', uploadId),
  hasOwnClaims: flag('holds'),
  puts: listOf<PinPut>(
    'puts',
    (word) => {
      const [sequence, id] = word.split(':')
      return id === undefined ? undefined : { sequence: Number(sequence), id }
    },
    ({ sequence, id }) => `${sequence}:${id}`
  ),
  restated: rank('restated', ':'),
  escrowedKey: plainText('node-key')
}

export const BUCKET_CODECS: Codecs<BucketFields> = {
  createdBy: plainText('by'),
  isPlain: flag('bucket.plain'),
  bucketSinceMs: decimal('bucket.since'),
  rules: {
    key: 'bucket.rules',
    decode: (text) => BUCKET_RULES.find((rules) => rules === text) ?? 'unknown',
    encode: String
  },
  isCounted: flag('bucket.counted'),
  checked: rank('bucket.checked', '.'),
  defaultEncryption: plainText('bucket.sse'),
  hasLifecycle: flag('bucket.lifecycle'),
  settingsMs: decimal('bucket.settings'),
  dedup: plainText('dedup'),
  commitIds: listOf('changes', String),
  lastEdit: matching<Fields['lastEdit']>(
    'bucket.edit',
    /^(\d+) (\d+) (\d+)(?: (\S+))?$/,
    (rootSequence, sequence, timeMs, step) => ({
      rootSequence: Number(rootSequence),
      sequence: Number(sequence),
      timeMs: Number(timeMs),
      step: step || undefined
    }),
    ({ rootSequence, sequence, timeMs, step = '' }) => [rootSequence, sequence, timeMs, step].join(' ').trim()
  ),
  horizon: matching(
    'bucket.horizon',
    /^([0-9a-f]{16}) (\d+) (\d+) (\d+) ([01])$/,
    (predecessor, horizon, next, sinceMs, isUsed) => ({
      predecessor,
      horizon: Number(horizon),
      next: Number(next),
      sinceMs: Number(sinceMs),
      isUsed: isUsed === '1'
    }),
    ({ predecessor, horizon, next, sinceMs, isUsed }) =>
      [predecessor, horizon, next, Math.round(sinceMs), Number(isUsed)].join(' ')
  ),
  log: matching<LogHeader>(
    'bucket.log',
    /^([\w-]+) (\d+) (\d+) (\d+) (\d+) (.+)$/,
    (id, epoch, folded, horizon, quorum, members) => ({
      id,
      epoch: Number(epoch),
      folded: Number(folded),
      horizon: Number(horizon),
      quorum: Number(quorum),
      members: members.split(' ') as PeerId[]
    }),
    ({ id, epoch, folded, horizon, quorum, members }) =>
      [id, epoch, folded, horizon, quorum, ...members].join(' ')
  )
}

export const INTERNAL_CODECS: Codecs<InternalFields> = {
  isOpening: flag('opening'),
  invitedNode: plainText('node')
}

export const FIELD_CODECS: Codecs<Fields> = {
  ...COMMON_CODECS,
  ...PIN_CODECS,
  ...BUCKET_CODECS,
  ...INTERNAL_CODECS
}
