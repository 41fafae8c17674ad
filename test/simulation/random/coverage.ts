/**
 * Classification of all commands, flags and S3 operations by their effect on what is retained, or on the
 * user's files. Each that has one is drawn by a step, or is listed with a reason. The flags of a drawn
 * command are classified one by one.
 */
import type { Trait } from './traits.ts'

const list = (items: string): string[] => items.split(/,\s+/)
const flags = (command: string, names: string): string[] =>
  names.split(/\s+/).map((name) => `${command} --${name}`)

/** What a plan must have for a run to use each. `backup run` is the default of `backup`. */
export const DRAWN: Readonly<Record<string, Trait>> = {
  put: 'put-unnamed',
  'put --name': 'put',
  'put --replicas': 'single-copy',
  'put --encrypt': 'encrypts',
  'put --no-encrypt': 'put-shared',
  'put --lifetime': 'put-expiring',
  'backup run': 'backup',
  'backup run --name': 'backup',
  'backup run --keep-last': 'backup',
  'backup run --encrypt': 'encrypts',
  'backup run --hidden': 'backup-documents',
  'backup run --no-hidden': 'no hidden',
  'backup run --exclude': 'exclude videos',
  'backup run --no-exclude': 'exclude nothing',
  'backup run --exclude-caches': 'exclude-caches',
  'backup run --no-exclude-caches': 'backup-documents',
  'backup run --one-file-system': 'one-file-system',
  'backup run --no-one-file-system': 'backup-documents',
  'backup rewrite': 'rewrite',
  'backup rewrite --exclude': 'rewrite',
  'backup rewrite --dry-run': 'rewrite',
  'backup rewrite --yes': 'rewrite',
  'backup unlock': 'unlock',
  'backup unlock --yes': 'unlock',
  restore: 'restore',
  'restore --target': 'restore',
  'restore --dry-run': 'restore',
  'restore --force': 'restore --force',
  'restore --delete': 'restore --delete',
  'restore --yes': 'restore --delete --yes',
  'restore --wait': 'restore-in-turns',
  'mirror add': 'add-mirror',
  'mirror add --lag': 'add-mirror',
  'mirror rm': 'remove-mirror',
  'mirror promote': 'promote',
  'mirror promote --name': 'promote-copy',
  'backup schedule': 'schedule',
  'backup schedule --name': 'schedule',
  'backup schedule --every': 'schedule',
  'backup schedule --encrypt': 'schedule',
  'backup schedule --no-encrypt': 'schedule',
  'backup unschedule': 'schedule',
  'backup rm': 'trash-backup',
  'backup rm --permanent': 'remove-backup',
  rm: 'trash',
  'rm --lifetime': 'trash-for-long',
  'rm --permanent': 'skip-trash',
  'rm --all': 'meddle',
  'trash restore': 'untrash',
  'trash restore --into': 'untrash-into',
  'trash purge': 'purge',
  'trash purge --all': 'meddle',
  'pin add': 'pin-untitled',
  'pin add --title': 'pin',
  'pin add --lifetime': 'pin-expiring',
  'pin rm': 'unpin',
  'pin rm --permanent': 'unpin',
  'pin rm --title': 'unpin',
  'pin rm --all': 'free-quota',
  share: 'share',
  'share --expires': 'share',
  'ref set': 'ref-set',
  'ref set --keep': 'raise-keep',
  'ref set --replicas': 'set-replicas',
  'ref set --if-seq': 'update-if',
  'car import': 'car-import',
  'car import --no-encrypt': 'car-import',
  'ref rollback': 'rollback',
  'ref resolve': 'split',
  'key recover': 'crash in key recover',
  'key replace': 'replace-key',
  'key replace --yes': 'replace-key',
  's3 bucket': 'encrypted buckets',
  's3 bucket --encrypt': 'encrypted buckets',
  scrub: 'corrupt-block',
  'scrub --now': 'corrupt-block',
  fsck: 'fsck',
  'fsck --repair': 'fsck',
  gc: 'gc',
  'gc --now': 'gc',
  'store rebuild': 'rebuild-index',
  leave: 'crash in leave',
  forget: 'crash in forget',
  expel: 'expel',
  recover: 'crash in recover',
  'recover --yes': 'split',
  'recover --discard-lost-ranges': 'lose-disk',
  'recover --accept-losses': 'lose-disk',
  CreateBucket: 'bucket-elsewhere',
  DeleteBucket: 's3-lock',
  PutObject: 's3-put',
  CopyObject: 's3-copy',
  DeleteObject: 's3-delete',
  DeleteObjects: 's3-delete-many',
  CreateMultipartUpload: 's3-multipart',
  UploadPart: 's3-parts',
  UploadPartCopy: 's3-copy-part',
  CompleteMultipartUpload: 's3-parts',
  AbortMultipartUpload: 's3-abort',
  PutBucketVersioning: 's3-version',
  PutObjectLockConfiguration: 's3-lock',
  PutBucketLifecycleConfiguration: 's3-expiring'
}

const RETENTION_RULES = 'keep-daily keep-weekly keep-monthly keep-yearly time-zone allow-shrink'
const FILE_SELECTION = `hidden no-hidden exclude no-exclude one-file-system no-one-file-system exclude-caches
  no-exclude-caches`
const FILE_READING = `preserve no-preserve hard-links no-hard-links owners no-owners xattrs no-xattrs
  ignore-inode no-ignore-inode stdin-from-command`

/** These change what is retained, and are not drawn. */
export const NOT_DRAWN: Readonly<Record<string, readonly string[]>> = {
  'a drawn command or step sends the same requests': [
    ...list('ref rm, ref recover, backup run --keep, backup run --every, backup schedule --at, rm --title'),
    ...list('backup schedule --keep, backup schedule --keep-last, s3 bucket --no-encrypt, scrub --network'),
    ...flags('backup schedule', FILE_SELECTION),
    ...list('backup restore, PostObject')
  ],
  'the everyday runs draw it, on a network without faults': list('--key, put --keep, ref set --lifetime'),
  'only a name whose state is lost asks for it, so no plan is sure to use it': [
    ...list('backup run --no-encrypt')
  ],
  'the node runs it by itself, after a backup without a quorum or for an offline sibling': [
    ...list('backup publish, key renew')
  ],
  'it selects states by their dates and sizes, which packages/cli/test checks; they end as with --keep-last':
    [...flags('backup run', RETENTION_RULES), ...flags('backup schedule', RETENTION_RULES), 'backup redate'],
  'the oracle counts copies against one factor for each name, and expects all of them after exit code 0': [
    ...list('put --ack, pin add --replicas, backup run --replicas, backup schedule --replicas, network set')
  ],
  'the oracle finds a file on the disks as one block, by its SHA-256': flags('put', 'hash chunker'),
  'it gives up copies on purpose, as a lost disk does': ['leave --force'],
  "it removes another person's encrypted data on purpose, and the other person of a run has none": [
    ...list('rm --force, pin rm --force, trash purge --force')
  ],
  'it only refuses an update, or ends a split vote, which no step can force': [
    ...flags('ref set', 'if-match settle'),
    's3 quota'
  ],
  'it needs readers that keep a name busy, a second network or a name of an old release; see mirrors.ts': [
    ...flags('mirror add', 'auto lease'),
    ...flags('mirror promote', 'network to capacity'),
    'ref share'
  ],
  'it needs a source that the simulation lacks: an S3 server or the data of an old release': [
    ...list('import, key adopt')
  ],
  'a simulated machine has one disk': list('disk add, disk drain'),
  'it only changes which versions a drawn deletion or rule may remove; see packages/gateway/test/s3': [
    ...list('PutObjectRetention, PutObjectLegalHold, DeleteBucketLifecycle')
  ]
}

/** These neither store nor release anything. Some choose the files of a put, or start and stop nodes. */
export const NEUTRAL: readonly string[] = [
  ...list(`backup ls, backup versions, backup diff, get, cat, ls, trash ls,
    pin ls, cid, car export, ref get, ref ls, ref watch, ref log, ref diff, mirror ls, key new, key ls,
    key export, key import, key phrase, s3, s3 keys add, s3 keys import, s3 keys make-private, s3 keys ls,
    s3 keys label, s3 keys rm, stat, find, sums, verify, receipts check, start, open, join, invite,
    network show, network peers, peers, doctor, status, whatif, stop, cluster start, cluster stop,
    cluster kill, cluster add, cluster status, testnet, testnet part, disk ls, lent, refuse, config init,
    config show, service install, service remove, service status, token add, token ls, token rm,
    origin add, origin ls, origin rm, usage, store export, version`),
  ...list(`--home, --node, --trust, --json, --quiet, --timeout, --no-direct, --no-color, --version, rm --yes,
    trash purge --yes, expel --yes, share --at, gc --dry-run, leave --dry-run, mirror add --wait`),
  ...flags('put', 'digests expect receipts no-cache verbose only-cid strict hidden exclude preserve'),
  ...flags('backup run', `dry-run no-cache ${FILE_READING}`),
  ...flags('backup schedule', `no-cache before after ping unset ${FILE_READING}`),
  ...flags('restore', 'check hard-links owners xattrs'),
  ...list('backup find, backup confirm, backup sample, store restore'),
  ...list(`PutBucketAcl, PutBucketCors, DeleteBucketCors, PutBucketPolicy, DeleteBucketPolicy,
    PutPublicAccessBlock, DeletePublicAccessBlock, PutBucketTagging, DeleteBucketTagging,
    PutBucketEncryption, DeleteBucketEncryption, PutObjectAcl, PutObjectTagging, DeleteObjectTagging,
    PutBucketWebsite, DeleteBucketWebsite`)
]
