/** A link for other people: it opens one file, or a folder as a zip, for a week. */
import { useState } from 'preact/hooks'
import { rootAt } from '../state/browse.ts'
import { linkTo, savedAs, urlBelow } from '../state/links.ts'
import { type Route, titleOf } from '../text/route.ts'

export function CopyLink({ place, folder = false }: { place: Route; folder?: boolean }) {
  const [said, setSaid] = useState('')
  const copy = async (): Promise<void> => {
    const root = rootAt(place)
    if (root === undefined) return
    const link = await linkTo(root).catch((error: Error) => setSaid(error.message))
    if (link === undefined) return // a token that may not read gives no links either
    const url = folder ? savedAs(link, place.path, `${titleOf(place)}.zip`) : urlBelow(link, place.path)
    try {
      await navigator.clipboard.writeText(url)
      setSaid('Copied. Good for a week.')
    } catch {
      setSaid(url) // without HTTPS browsers give the clipboard to pages of this machine alone
    }
  }
  return (
    <span class="copy">
      <button type="button" class="quiet" onClick={copy}>
        Copy link
      </button>
      <span role="status" class="soft small">
        {said.startsWith('http') ? (
          <input readOnly value={said} aria-label="Link" onFocus={selectAll} />
        ) : (
          said
        )}
      </span>
    </span>
  )
}

export function selectAll({
  currentTarget
}: {
  currentTarget: HTMLInputElement | HTMLTextAreaElement
}): void {
  currentTarget.select()
}
