/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { openOffline } from '@cairn/store/internal'
export { sharedBlocks, treeSize } from './claims/tree-diff.ts'
export { savedSettings } from './home/home.ts'
export { inviteExpiryMs } from './home/network.ts'
export { defaultCapacity } from './home/options.ts'
export { notAmongFriends, replaceIdentity } from './home/replace-identity.ts'
export { replacedMsOf } from './names/replacement-time.ts'
export { addObject, mayOnlyAdd } from './routes/add-only.ts'
export { uploadOutcome, withCompressionOffer } from './routes/uploads.ts'
