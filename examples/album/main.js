/** A shared album. Every visitor can add photos and sees those of the others arrive, but cannot remove any. */
import { CairnError, createClient } from 'cairn-client'

const PREFIX = 'photos/'
const LINK_LIFETIME_MS = 24 * 3_600_000

const input = /** @type {HTMLInputElement} */ (document.querySelector('input'))
const output = /** @type {HTMLOutputElement} */ (document.querySelector('output'))
const gallery = /** @type {HTMLElement} */ (document.querySelector('main'))
const template = /** @type {HTMLTemplateElement} */ (document.querySelector('template'))

const client = createClient(await (await fetch('node.json')).json()) // { url, token }
const album = client.bucket('album')
/** The photos on the page, by key. @type {Map<string, HTMLElement>} */
const figures = new Map()

/** @param {unknown} error */
function report(error) {
  output.value = CairnError.is(error) ? `${error.message}. ${error.hint ?? ''}` : String(error)
}

/** @param {File[]} files */
async function add(files) {
  for (const file of files) {
    output.value = `Adding ${file.name}…`
    // The time keeps two visitors' IMG_0001.jpg apart, and sorts the album.
    await album.put(`${PREFIX}${new Date().toISOString()}/${file.name}`, file)
    output.value = `Added ${file.name}.`
  }
}

/** @param {import('cairn-client').KeyInfo} photo */
function show({ key, cid }) {
  const figure = /** @type {HTMLElement} */ (template.content.firstElementChild?.cloneNode(true))
  const image = /** @type {HTMLImageElement} */ (figure.querySelector('img'))
  figure.querySelector('span')?.append(key.slice(key.lastIndexOf('/') + 1))
  figure.querySelector('button')?.addEventListener('click', () => {
    client.link(cid, { lifetimeMs: LINK_LIFETIME_MS }).then(({ url }) => output.replaceChildren(url), report)
  })
  gallery.prepend(figure)
  figures.set(key, figure)
  load(image, cid).catch(report)
}

/** @param {HTMLImageElement} image @param {import('cairn-client').KeyInfo['cid']} cid */
async function load(image, cid) {
  const file = await (await client.get(cid)).blob()
  // A visitor chooses the content. Without a fixed type, it could open as a page of this site.
  image.src = URL.createObjectURL(new Blob([file], { type: 'application/octet-stream' }))
}

async function follow() {
  const onRetry = () =>
    output.replaceChildren('The connection was interrupted. The album catches up by itself.')
  for await (const change of album.watch({ prefix: PREFIX, onRetry })) {
    figures.get(change.key)?.remove()
    figures.delete(change.key)
    if (change.type === 'put') show(change.info)
  }
}

input.addEventListener('change', () => {
  add([...(input.files ?? [])]).catch(report)
  input.value = ''
})
follow().catch(report)
