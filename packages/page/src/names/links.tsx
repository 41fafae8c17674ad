/** Sharing: the dialog that creates an expiring link. */
import { Link } from 'lucide'
import { useState } from 'preact/hooks'
import type { Fields } from '../controls/action.tsx'
import { Copyable } from '../controls/copyable.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import type { Action } from '../controls/menu.tsx'
import { encryptedLinkTo } from '../state/encrypted-links.ts'
import { linkTo } from '../state/links.ts'
import type { Cid } from '../state/listing.ts'
import { encryptionKey, mayPut } from '../state/state.ts'
import { moment } from '../text/times.ts'

export const DAY_MS = 86_400_000
const LIFETIMES_MS = { '1 hour': DAY_MS / 24, '1 day': DAY_MS, '1 week': 7 * DAY_MS, '30 days': 30 * DAY_MS }

/** Storage key of the file server that the last link to encrypted content named. */
const SERVER_STORAGE_KEY = 'cairn-file-server'

interface Target {
  root: Cid
  path: readonly string[]
  rootName: string
  isEncrypted: boolean
}

/** A link to encrypted content is a new pin, so it needs the key and the right to store. */
export function shareAction(target: Target): Action | false {
  const isPossible = !target.isEncrypted || (mayPut.value && encryptionKey.value !== undefined)
  return isPossible && { label: 'Share', icon: Link, run: () => openDialog(<Share {...target} />) }
}

function Share({ root, path, rootName, isEncrypted }: Target) {
  const [link, setLink] = useState<{ url: string; untilMs: number }>()
  const heading = `Share "${path.at(-1) ?? rootName}"`
  const create = async (field: Fields) => {
    const options = { title: [rootName, ...path].join('/'), lifetimeMs: Number(field('lifetime')) }
    const url = await (isEncrypted
      ? encryptedLinkTo(root, path, options, field('server'))
      : linkTo(root, path, options))
    if (isEncrypted) localStorage.setItem(SERVER_STORAGE_KEY, field('server'))
    setLink({ url, untilMs: Date.now() + options.lifetimeMs })
    return 'stay'
  }
  if (link !== undefined) {
    const isLocal = /^(127\.|localhost$|\[::1\]$)/.test(new URL(link.url).hostname)
    return (
      <Dialog title={heading}>
        <Copyable label="Link" text={link.url} />
        <p class="soft">
          Valid until {moment(link.untilMs)}
          {isLocal && ', on this computer only'}. You can revoke it under Access.
        </p>
      </Dialog>
    )
  }
  return (
    <Dialog title={heading} action="Create link" submit={create}>
      <p>Anyone with the link can view and download this as it is now, and nothing else.</p>
      <label>
        Expires after
        <select name="lifetime">
          {Object.entries(LIFETIMES_MS).map(([label, ms]) => (
            <option key={label} value={ms} selected={label === '1 week'}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {isEncrypted && (
        <>
          <label>
            File server
            <input
              name="server"
              required
              placeholder="https://files.example.org"
              defaultValue={localStorage.getItem(SERVER_STORAGE_KEY) ?? ''}
            />
          </label>
          <p class="soft small">
            A node that the recipient can reach, and that runs with <code>--files</code>. It never receives
            the key.
          </p>
        </>
      )}
    </Dialog>
  )
}
