/** `npm run docs`: regenerates the reference pages of the manual. */
import { writeFileSync } from 'node:fs'
import { referencePages } from './docs/reference-pages.ts'

for (const [path, text] of Object.entries(referencePages())) {
  writeFileSync(new URL(`../${path}`, import.meta.url), text)
  console.log(path)
}
