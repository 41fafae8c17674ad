/** Runs the commands of the pages on running a network, deleting, checksums and mirrors. */
// limit: 600 s
// beside others
import { suite } from 'uvu'
import { DURABILITY_PAGES, runPage } from '../support/docs.ts'

const docs = suite('docs on durability')

for (const page of DURABILITY_PAGES) docs(`${page} runs as shown`, () => runPage(page))

docs.run()
