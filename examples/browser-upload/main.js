/** Uploads a file from a web page and shows progress. Uploading it again sends only the missing blocks. */
import { CairnError, createClient } from 'cairn-client'

const form = /** @type {HTMLFormElement} */ (document.querySelector('form'))
const progress = /** @type {HTMLProgressElement} */ (document.querySelector('progress'))
const output = /** @type {HTMLOutputElement} */ (document.querySelector('output'))

form.addEventListener('submit', async (event) => {
  event.preventDefault()
  const fields = new FormData(form)
  const file = /** @type {File} */ (fields.get('file'))
  try {
    const client = createClient({ url: String(fields.get('url')), token: String(fields.get('token')) })
    const put = client.put(file, { name: file.name })
    for await (const { bytes } of put.progress()) progress.value = bytes / Math.max(1, file.size)
    output.value = `Stored as ${(await put).cid}`
  } catch (error) {
    output.value = CairnError.is(error) ? `${error.message}. ${error.hint ?? ''}` : String(error)
  }
})
