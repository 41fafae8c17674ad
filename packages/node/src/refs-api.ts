/** The part of `CairnNode` for names. */
import { parseCid } from '@cairn/blocks'
import { CairnError, checkRefName, LISTING_KEYS, type PeerId, recordType } from '@cairn/core'
import type { CairnNode } from './api/node.ts'
import type { RefRequest } from './api/refs.ts'
import { checkCopiesOfName } from './claims/copy-check.ts'
import { lossToken } from './health/loss-token.ts'
import type { Claimer } from './home/claim-signer.ts'
import { withExpiry } from './names/expiry.ts'
import { readConfirmingAbsence } from './names/public-read.ts'
import { wantOf } from './names/ref-updates.ts'
import type { Siblings } from './shell/people.ts'
import type { Shell } from './shell/shell.ts'

/**
 * Unnamed data is retained by a ref named after its CID. Pointing that ref elsewhere would release the data,
 * so such names are refused. @throws CairnError BAD_NAME
 */
function refuseCid(name: string, { root }: Pick<RefRequest, 'root'>): void {
  if (root === undefined || root === 'same') return
  const [cid = ''] = name.split('~')
  try {
    parseCid(cid)
  } catch {
    return
  }
  throw new CairnError('BAD_NAME', `${cid} is a CID and cannot be used as a name`, {
    hint: 'choose a name that does not look like a CID'
  })
}

export function refsApi(shell: Shell, ownNames: Shell['refs'], siblings: Siblings): CairnNode['refs'] {
  const { refs } = shell
  const page: CairnNode['refs']['page'] = async (owner, selection) => {
    const listed = await refs.page([owner], selection, { checkpoints: true })
    return { ...listed, refs: listed.refs.filter((ref) => recordType(ref) !== 'claim-group') }
  }
  return {
    get: async (ref, options) => withExpiry(shell, await readConfirmingAbsence(shell, ref, options)),
    async set(name, request, owner = shell.id, { onProgress, restricted } = {}) {
      refuseCid(name, request)
      const by = siblings.signers().find(({ id }) => id === owner) ?? signerOf(shell, owner)
      const update = { ...request, ignoresMaintenance: true }
      // Any node may update the network's names, so a split vote is resolved automatically.
      return await ownNames.set(name, by === shell ? update : { settle: true, ...update }, by, {
        onProgress,
        restricted
      })
    },
    async draft({ owner, name, ...request }) {
      refuseCid(name, request)
      return await refs.draft(wantOf(owner, checkRefName(name), request))
    },
    propose: refs.propose,
    checkCopies: (ref, check) => checkCopiesOfName(shell, ref, check),
    lossToken: () => lossToken(shell),
    list: async (owner, { pins = true } = {}) =>
      (await page(owner, { keys: [LISTING_KEYS.names, ...(pins ? [LISTING_KEYS.pins] : [])] })).refs,
    page,
    carried: () => shell.core.refs.table.stored.size
  }
}

/** @throws CairnError FORBIDDEN */
function signerOf(shell: Shell, owner: PeerId): Pick<Claimer, 'id' | 'crypto'> {
  if (owner === shell.id) return shell
  if (shell.claimer.shared && owner === shell.claimer.id) return shell.claimer
  throw new CairnError('FORBIDDEN', `this node does not have the key of ${owner}`, {
    hint: 'sign with that key: add --key NAME'
  })
}
