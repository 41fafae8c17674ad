/** Entry point of the share page. It requests blocks from its own node only. */
import { isError } from '@cairn/core'
import { render } from 'preact'
import { openLink } from './state/shared.ts'
import { LinkError, Shared } from './views/shared.tsx'

const page = document.getElementById('page') as HTMLElement
page.replaceChildren() // removes the note for old browsers

async function show(): Promise<void> {
  render(<main class="soft">Opening…</main>, page)
  try {
    const opened = await openLink(location.href)
    document.title = opened.title
    render(
      <main>
        <Shared folder={opened} />
      </main>,
      page
    )
  } catch (error) {
    render(
      <main>
        <LinkError error={isError(error) ? error : new Error(String(error))} />
      </main>,
      page
    )
  }
}

window.addEventListener('hashchange', () => void show())
void show()
