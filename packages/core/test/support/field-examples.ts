/** An example of each field of a record. The texts are those that every release signs and stores. */
import type { PeerId } from '../../src/base/block.ts'
import type { FieldName, Fields } from '../../src/refs/rules/fields.ts'

const [ANN, BOB] = ['ann', 'bob'] as [PeerId, PeerId]
const [UPLOAD, OTHER_UPLOAD] = ['a'.repeat(64), 'b'.repeat(64)]
const PREFIX = '0123456789abcdef'

export const FIELD_EXAMPLES: { [N in FieldName]: [key: string, text: string, value: Fields[N]] } = {
  put: [
    'put',
    'cid 10 20 ann 3:token:base',
    {
      root: 'cid',
      bytes: 10,
      timeMs: 20,
      writer: 'ann',
      proof: { replicas: 3, lossToken: 'token', base: 'base' }
    }
  ],
  isEncrypted: ['put.encrypted', '1', true],
  digests: ['digests', 'new old', ['new', 'old']],
  replaced: ['root.replaced', '30 20', { timeMs: 30, putMs: 20 }],
  createdMs: ['created', '10', 10],
  backupReport: [
    'backup',
    '1 cid 20 2 3 1',
    { root: 'cid', atMs: 20, unread: 2, hidden: 3, allowShrink: true }
  ],
  lastWrite: ['last-write', `3 5 6 ${PREFIX}`, { written: 3, since: 5, sequence: 6, predecessor: PREFIX }],
  damage: ['damaged', '1', 'unaccepted'],
  acceptedLosses: ['damaged.accepted', '2 a0', { count: 2, filter: 0xa0n }],
  recoveries: ['recovered.epochs', '1:5:ab', [{ epoch: 1, since: 5, id: 'ab' }]],
  setBack: ['recovered.without', `2 ${PREFIX}`, { epoch: 2, rootEnd: PREFIX }],
  resolvedForks: [
    'resolved-forks',
    `${PREFIX} ab:10`,
    [
      { type: 'record', hashPrefix: PREFIX },
      { type: 'position', branch: 'ab', sequence: 36 }
    ]
  ],
  soleVoter: ['alone', 'ann', ANN],
  isHandedOver: ['handed-over', '1', true],
  inlineSequence: ['inline', '2', 2],
  pin: ['pin', '1', true],
  title: ['title', 'my photos', 'my photos'],
  upload: ['upload', '', ''],
  blocks: ['blocks', '3', 3],
  bytes: ['bytes', '0', 0],
  hasSiblings: ['more', '1', true],
  uploads: ['uploads', `${UPLOAD} ${OTHER_UPLOAD}`, [UPLOAD, OTHER_UPLOAD]],
  pastUploads: ['past', UPLOAD, [UPLOAD]],
  hasOwnClaims: ['holds', '1', true],
  puts: ['puts', '2:b', [{ sequence: 2, id: 'b' }]],
  restated: ['restated', '1:5', { epoch: 1, sequence: 5 }],
  createdBy: ['by', 'ann', ANN],
  isPlain: ['bucket.plain', '1', true],
  bucketSinceMs: ['bucket.since', '40', 40],
  rules: ['bucket.rules', 'lock', 'lock'],
  isCounted: ['bucket.counted', '1', true],
  checked: ['bucket.checked', '1.5', { epoch: 1, sequence: 5 }],
  defaultEncryption: ['bucket.sse', 'AES256', 'AES256'],
  hasLifecycle: ['bucket.lifecycle', '1', true],
  settingsMs: ['bucket.settings', '50', 50],
  dedup: ['dedup', '0', '0'],
  commitIds: ['changes', 'new old', ['new', 'old']],
  lastEdit: ['bucket.edit', '7 5 60 step', { rootSequence: 7, sequence: 5, timeMs: 60, step: 'step' }],
  horizon: [
    'bucket.horizon',
    `${PREFIX} 4 6 70 0`,
    { predecessor: PREFIX, horizon: 4, next: 6, sinceMs: 70, isUsed: false }
  ],
  log: [
    'bucket.log',
    'id 1 9 4 2 ann bob',
    { id: 'id', epoch: 1, folded: 9, horizon: 4, quorum: 2, members: [ANN, BOB] }
  ],
  isOpening: ['opening', '1', true],
  invitedNode: ['node', 'bob', BOB],
  escrowedKey: ['node-key', 'c2VlZA', 'c2VlZA']
}
